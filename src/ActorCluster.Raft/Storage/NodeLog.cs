using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Implements the node-wide log as segment files (format: <see cref="LogFormat"/>; recovery: <see cref="LogRecovery"/>). This class coordinates its
/// components: <see cref="LogGroups"/> holds each group's state, <see cref="SegmentFiles"/> manages the files, <see cref="SegmentWriter"/> tracks the
/// written and durable positions, and <see cref="OldSegments"/> decides how to free old segments.
/// </summary>
/// <remarks>
/// Each segment starts with a table of all groups, so an older segment is needed only for its live entries. Segments are deleted oldest first, once
/// no group has live entries in them and the records that establish this are durable.
/// </remarks>
sealed class NodeLog : INodeLog
{
    internal const string VotesDirectory = "votes";

    readonly NodeLogOptions _options;
    readonly SegmentFiles _segments;
    readonly SegmentWriter _writer = new();
    readonly LogGroups _groups;
    readonly OldSegments _old;
    readonly LogEndFile? _endFile;

    /// <summary>The end of the last batch that has records. A later seal is not part of the recorded end, because its loss is harmless.</summary>
    LogPosition? _recordsEnd;

    /// <summary>Whether nothing was appended since the log last recorded that all of it is durable.</summary>
    bool _isSealed;

    Exception? _failure;

    NodeLog(SegmentFiles segments, VoteCopy votes, LogEndFile? endFile, NodeLogOptions options)
    {
        _endFile = endFile;
        _options = options;
        _segments = segments;
        _groups = new LogGroups(votes);
        _old = new OldSegments(options, _groups, segments);
    }

    public IReadOnlyList<RecoveredGroup> Recovered { get; private set; } = [];

    /// <summary>Gets the damage found when the log was opened. The affected groups are suspect; the others continue normally.</summary>
    public IReadOnlyList<LogDamage> Damages { get; private set; } = [];

    public long SizeBytes => _segments.ReservedBytes;

    /// <summary>
    /// Gets the position up to which the log itself records that it was durable. Damage before this position is never mistaken for a torn tail. The
    /// last batch lies after it until another batch or a seal follows.
    /// </summary>
    public (string Segment, long Offset) MarkedEnd => (LogFormat.SegmentName(_writer.Marked.Segment), _writer.Marked.Offset);

    public bool IsShortOfSpace => _segments.IsShortOfSpace;

    public bool IsNearlyOutOfSpace => _segments.IsNearlyOutOfSpace;

    /// <summary>Returns whether a directory contains a log.</summary>
    public static bool Exists(IFileSystem files, string directory) => SegmentsOf(files, directory).Count > 0;

    /// <summary>Returns the sequence numbers of the segments in a directory, oldest first.</summary>
    internal static List<ulong> SegmentsOf(IFileSystem files, string directory) => SegmentFiles.In(files, directory);

    /// <summary>
    /// Opens the log in a directory, creating both if needed, and durably removes any torn tail. If damage is found (see <see cref="Damages"/>), the
    /// remaining data is rewritten and the damaged segments are quarantined.
    /// </summary>
    /// <exception cref="LogDamagedException">The damage is so extensive that a group cannot be identified. Nothing was changed.</exception>
    /// <exception cref="UnsupportedFormatException">The log has an unsupported format version. Nothing was changed.</exception>
    public static NodeLog Open(IFileSystem files, string directory, NodeLogOptions? options = null) =>
        Open(files, directory, options, endFile: null);

    /// <summary>Opens the log, and compares it with the record of its end. The log takes ownership of that file.</summary>
    /// <exception cref="FileDamagedException">The log has lost its end together with votes. Nothing was changed.</exception>
    internal static NodeLog Open(IFileSystem files, string directory, NodeLogOptions? options, LogEndFile? endFile)
    {
        options ??= new NodeLogOptions();
        files.CreateDirectory(directory);
        var sequences = SegmentsOf(files, directory);
        var votes = VoteCopy.Open(files, Path.Combine(directory, VotesDirectory));
        var log = new NodeLog(new SegmentFiles(files, directory, options), votes, endFile, options);
        try
        {
            if (sequences.Count == 0)
            {
                log.StartSegment(sequence: 1, batchBound: 0, standsAlone: false);
                return log;
            }

            var recovery = new LogRecovery(files, directory, votes, endFile?.Found?.Position);
            recovery.Run(sequences);
            endFile?.ThrowIfVotesAreLost(recovery.End, votes, directory);
            log.Recovered = recovery.ToGroups();
            log.Damages = [.. recovery.Damages, .. votes.Damages];
            log.GoOn(recovery);
            return log;
        }
        catch
        {
            log.Dispose();
            throw;
        }
    }

    public IReadOnlyList<GroupId> TakeLaggards() => _old.TakeLaggards();

    public void Append(IReadOnlyList<LogWrite> batch)
    {
        CheckUsable();
        if (batch.Count == 0) return;
        long records = 0;
        var created = 0;
        for (var i = 0; i < batch.Count; i++)
        {
            records += _groups.BoundOf(batch[i]);
            if (batch[i].Config is not null) created++;
        }

        MakeRoom(records, created);
        try
        {
            var encoder = _writer.Begin();
            for (var i = 0; i < batch.Count; i++) _groups.Take(batch[i], encoder, _writer.End.Segment);
            WriteBatch();
            _segments.ShrinkDeleted(records);
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    public void Sync()
    {
        CheckUsable();
        if (_writer.Durable == _writer.End) return;
        try
        {
            _writer.Sync();
            _segments.ThrowIfDeleted(_writer.End.Segment);
            _groups.CopyVotes();
            RecordEnd();
            if (_groups.MayRelease) ReleaseSegments();
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    public void Seal()
    {
        CheckUsable();
        Sync();
        _segments.FreeDeleted();
        try
        {
            RecordEnd();
            _endFile?.Sync();
            if (_isSealed) return;

            // Write an empty batch that records the current durable position, so that damage to the last nonempty batch can also be distinguished
            // from a torn tail.
            if (_writer.End.Offset + LogFormat.SectorBytes > _segments.LengthOf(_writer.End.Segment)) return;
            _writer.Begin();
            _writer.Write();
            _isSealed = true;
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }

        Sync();
    }

    public void Reserve()
    {
        CheckUsable();
        _segments.Reserve();
    }

    public bool TryPurge(IReadOnlySet<GroupId> current)
    {
        Sync();
        if (_segments.IsShortOfSpace) return false;
        if (_groups.All.Any(tail => !current.Contains(tail.Group) && (tail.Entries.Count > 0 || tail.Snapshot is not null))) return false;
        var carried = _old.ChooseAll(out var carriedBytes);
        if (!_segments.CanReserve(SegmentWriter.HeadBound(_groups.TableBound, carriedBytes))) return false;
        try
        {
            StartSegment(_writer.End.Segment + 1, batchBound: 0, _writer.End.Offset, carried, carriedBytes);
            (_recordsEnd, _isSealed) = (_writer.End, false);
            RecordEnd();
            _segments.DeletePutAside();
            ReleaseSegments();
            return true;
        }
        catch (Exception e)
        {
            _failure = e;
            throw;
        }
    }

    public void Dispose()
    {
        _writer.Dispose();
        _segments.Dispose();
        _groups.Dispose();
        _endFile?.Dispose();
    }

    /// <inheritdoc cref="LogEndFile.Keep"/>
    internal void KeepEndFile() => _endFile?.Keep();

    /// <summary>Clears <see cref="Recovered"/> after another component has taken ownership of its contents.</summary>
    internal void ReleaseRecovered() => Recovered = [];

    /// <summary>
    /// Empties a group's log and marks the replica as suspect, because the snapshot that the log follows is unreadable. The change is durable after
    /// <see cref="Sync"/>.
    /// </summary>
    internal RecoveredGroup StartOver(GroupId group, Suspicion suspicion)
    {
        CheckUsable();
        var tail = _groups.LoseSnapshot(group, suspicion);
        MakeRoom(BatchEncoder.TableBound(tail) + LogFormat.RecordHeaderBytes, newGroups: 0);
        var encoder = _writer.Begin();
        encoder.Delete(group);
        encoder.Table(tail);
        WriteBatch();
        return new RecoveredGroup(group, tail.HardState, tail.Config, Snapshot: null, [], tail.Suspicion);
    }

    /// <summary>
    /// Performs a forced recovery (see <see cref="Offline.ForcedRecovery"/>) by appending a configuration in which this replica is the only voter.
    /// The change is durable after <see cref="Sync"/>.
    /// </summary>
    /// <returns>Index of the entry that says so, and the new term.</returns>
    internal (ulong Index, ulong Term) RecoverAlone(GroupId group, NodeUid self, string note, ulong recoveredMs = 0)
    {
        CheckUsable();
        var tail = _groups[group];
        var term = Math.Max(tail.HardState.Term, tail.LastTerm) + Offline.ForcedRecovery.TermStep;
        var config = GroupConfigs.Of([self], [], new ConfigHistory(tail.Base, tail.Snapshot?.Config ?? tail.Config, tail.Entries).Current.Plan);
        (config.Forced, config.RecoveredMs) = (true, recoveredMs);
        var entry = new Entry { Index = tail.Last + 1, Term = term, Kind = EntryKind.Config, Payload = config.ToByteString() };
        _groups.Force(tail, new HardState(term, NodeUid.None, tail.HardState.Commit), note);
        MakeRoom(BatchEncoder.TableBound(tail) + BatchEncoder.SizeBound(new LogWrite(group, tail.HardState, [entry])), newGroups: 0);
        var encoder = _writer.Begin();
        encoder.Suspicion(group, suspicion: null);
        encoder.ForcedRecovery(group, note);
        encoder.HardState(group, tail.HardState);
        encoder.Entry(group, entry);
        Invariant.Check(tail.TryAppend(entry, _writer.End.Segment), $"group {group}: entry {entry.Index} leaves a gap after {tail.Last}");
        WriteBatch();
        return (entry.Index, term);
    }

    /// <summary>Writes the encoded records. No later batch confirms them yet, so the log needs a new seal.</summary>
    void WriteBatch()
    {
        _writer.Write();
        _isSealed = false;
        _recordsEnd = _writer.End;
    }

    /// <summary>Updates the record of the log's end. Invariant: this is called only when all batches and the vote copy are durable.</summary>
    void RecordEnd()
    {
        if (_recordsEnd is { } end) _endFile?.Write(new RecordedEnd(end, _groups.VotesDigest));
    }

    /// <summary>
    /// Resumes at the end of the log that recovery found. The directory is modified only from this point, when recovery is known to have succeeded.
    /// </summary>
    void GoOn(LogRecovery recovery)
    {
        _groups.Adopt(recovery.Tails);
        _writer.StartAt(recovery.End, recovery.NextBatch);
        _segments.Adopt(recovery);
        if (recovery.Damages.Count > 0) Rewrite(recovery.Damages);
        else ResumeLastSegment(recovery);
        _groups.CopyAllVotes();

        // A rewritten log may end before the old record, which must not survive a power loss.
        _recordsEnd = recovery.Damages.Count > 0 ? _writer.End : recovery.End;
        RecordEnd();
        _endFile?.Sync();
    }

    void ResumeLastSegment(LogRecovery recovery)
    {
        var end = recovery.End;
        var file = _segments.Open(end.Segment);
        _writer.ResumeIn(file);
        if (recovery.HasTornTail) UnsyncedTail.Clear(file, end.Offset);

        // The recovered data may have come from the page cache instead of the disk: a process that died before or during a sync leaves unsynced pages
        // and names behind. The node acts on the recovered state, so make it durable first.
        UnsyncedTail.WriteAgain(file, recovery.Named, end);
        file.Sync();
        _segments.Measure(end.Segment, file);
        ReleaseSegments();
        Reserve();

        // Do not append records of this format version to a segment whose header declares another version.
        if (recovery.LastVersion != LogFormat.Version) Rotate(batchBound: 0);
        else Seal();
    }

    /// <summary>
    /// Rewrites all remaining data into a standalone segment, so that the damage is encountered only once and not again after the groups have been
    /// repaired.
    /// </summary>
    void Rewrite(IReadOnlyList<LogDamage> damages)
    {
        _segments.DeletePutAside();
        StartSegment(_writer.End.Segment + 1, batchBound: 0, standsAlone: true);
        _segments.Replace(_writer.End.Segment, damages);
    }

    /// <summary>Ensures that there is space for a batch, starting a new segment if necessary.</summary>
    /// <exception cref="DiskFullException">There is no space. Nothing was changed.</exception>
    void MakeRoom(long recordBytes, int newGroups)
    {
        var bound = BatchEncoder.BatchBound(recordBytes);
        try
        {
            Invariant.Check(bound <= RaftLimits.LogBatchBytes, $"a batch of {bound} bytes is above the limit of {RaftLimits.LogBatchBytes}");
            _groups.ReserveVotes(newGroups);
            if (_writer.End.Offset + bound > _segments.LengthOf(_writer.End.Segment)) Rotate(bound);
            _segments.NoteEnd(_writer.End.Segment, _writer.End.Offset + bound);
        }
        catch (Exception e) when (e is not DiskFullException)
        {
            _failure = e;
            throw;
        }
    }

    void Rotate(long batchBound)
    {
        Sync();
        StartSegment(_writer.End.Segment + 1, batchBound, standsAlone: false);
    }

    /// <summary>
    /// Turns the spare file into a segment with the table of all groups at its head, and renames it once it is durable. A segment with its final name
    /// therefore either has a readable head or is damaged.
    /// </summary>
    void StartSegment(ulong sequence, long batchBound, bool standsAlone)
    {
        var previousEnd = standsAlone ? LogFormat.StandsAlone : _writer.End.Offset;
        long carriedBytes = 0;
        var carried = standsAlone ? _old.ChooseAll(out carriedBytes) : _old.ChooseCarried(sequence, out carriedBytes);
        var tableBytes = _groups.TableBound;

        // Moving entries frees space only later, so skip it instead of stopping the log if the disk has no space for it now.
        if (!standsAlone && carried.Count > 0 && !_segments.CanReserve(SegmentWriter.HeadBound(tableBytes, carriedBytes) + batchBound))
            (carried, carriedBytes) = ([], 0);
        _old.FindLaggards(carried);
        StartSegment(sequence, batchBound, previousEnd, carried, carriedBytes);
    }

    void StartSegment(ulong sequence, long batchBound, long previousEnd, List<GroupTail> carried, long carriedBytes)
    {
        // Do this before changing anything else, because the disk may be full.
        var spare = _segments.TakeSpare(Math.Max(_options.SegmentBytes, SegmentWriter.HeadBound(_groups.TableBound, carriedBytes) + batchBound));
        try
        {
            _writer.BeginSegment(spare, sequence, previousEnd, _groups.All, carried);
            _segments.Name(sequence, spare);
            _groups.MoveTo(sequence, carried);
            _writer.SegmentIsNamed();
        }
        catch (DiskFullException e)
        {
            throw new IOException($"a write within reserved space failed because the disk is full: {e.Message}", e);
        }

        Reserve();
    }

    /// <summary>Deletes the segments that are no longer needed. Invariant: this is called only when all in-memory group state is durable.</summary>
    void ReleaseSegments()
    {
        Invariant.Check(_writer.Durable == _writer.End, "segments must not be released before the write that releases them is durable");
        _segments.Release(_groups.ReleaseUpTo(_writer.End.Segment));
    }

    void CheckUsable()
    {
        if (_failure is { } failure) throw new IOException("The log accepts no more writes after an earlier failure: " + failure.Message, failure);
    }
}
