using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// The node-wide log in segment files (format: <see cref="LogFormat"/>; recovery: <see cref="LogRecovery"/>). Says in which order its parts act.
/// <see cref="LogGroups"/> owns what the log holds of each group, <see cref="SegmentFiles"/> which files there are, <see cref="SegmentWriter"/> how
/// far they are written and durable, and <see cref="OldSegments"/> decides how old ones get free.
/// </summary>
/// <remarks>
/// A segment begins with a table of all groups, so that an older one is needed only for the entries that live in it.
/// It goes once no group has any there, oldest first, and only after the records that say so are durable.
/// </remarks>
public sealed class NodeLog : INodeLog
{
    internal const string VotesDirectory = "votes";

    readonly NodeLogOptions _options;
    readonly SegmentFiles _segments;
    readonly SegmentWriter _writer = new();
    readonly LogGroups _groups;
    readonly OldSegments _old;

    /// <summary>Nothing was written since the log last said that all of it is durable.</summary>
    bool _isSealed;

    Exception? _failure;

    NodeLog(SegmentFiles segments, VoteCopy votes, NodeLogOptions options)
    {
        _options = options;
        _segments = segments;
        _groups = new LogGroups(votes);
        _old = new OldSegments(options, _groups, segments);
    }

    public IReadOnlyList<RecoveredGroup> Recovered { get; private set; } = [];

    /// <summary>What could not be read when it was opened. The groups that it concerns are suspect; the rest goes on.</summary>
    public IReadOnlyList<LogDamage> Damages { get; private set; } = [];

    public long SizeBytes => _segments.ReservedBytes;

    /// <summary>
    /// Up to here the log itself says that it was durable: damage before this place is never taken for a torn tail. What lies behind it is
    /// the last batch, until another one or a seal follows.
    /// </summary>
    public (string Segment, long Offset) MarkedEnd => (LogFormat.SegmentName(_writer.Marked.Segment), _writer.Marked.Offset);

    public bool IsShortOfSpace => _segments.IsShortOfSpace;

    public bool IsNearlyOutOfSpace => _segments.IsNearlyOutOfSpace;

    /// <summary>Is there a log in the directory?</summary>
    public static bool Exists(IFileSystem files, string directory) => SegmentsOf(files, directory).Count > 0;

    /// <summary>Numbers of the segments in a directory, oldest first.</summary>
    internal static List<ulong> SegmentsOf(IFileSystem files, string directory) => SegmentFiles.In(files, directory);

    /// <summary>
    /// Opens the log of a directory, creating both where needed, and cuts a torn tail off, durably. After damage
    /// (<see cref="Damages"/>) what is left is written again, and the damaged segments are put aside.
    /// </summary>
    /// <exception cref="LogDamagedException">So much is damaged that a group cannot even be named. Nothing was changed.</exception>
    /// <exception cref="UnsupportedFormatException">Another version wrote it. Nothing was changed.</exception>
    public static NodeLog Open(IFileSystem files, string directory, NodeLogOptions? options = null)
    {
        options ??= new NodeLogOptions();
        files.CreateDirectory(directory);
        var sequences = SegmentsOf(files, directory);
        var votes = VoteCopy.Open(files, Path.Combine(directory, VotesDirectory));
        var log = new NodeLog(new SegmentFiles(files, directory, options), votes, options);
        try
        {
            if (sequences.Count == 0)
            {
                log.StartSegment(sequence: 1, batchBound: 0, standsAlone: false);
                return log;
            }

            var recovery = new LogRecovery(files, directory, votes);
            recovery.Run(sequences);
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
            _writer.Write();
            _isSealed = false;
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
            _groups.CopyVotes();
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
        if (_isSealed) return;
        try
        {
            // An empty batch: it names the position that is durable now, so that from here on the last batch with
            // content can be told apart from a torn tail, too.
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

    public void Dispose()
    {
        _writer.Dispose();
        _segments.Dispose();
        _groups.Dispose();
    }

    /// <summary>Somebody else holds <see cref="Recovered"/> from here on.</summary>
    internal void ReleaseRecovered() => Recovered = [];

    /// <summary>
    /// Brings a group's log back to nothing, suspect: what it was to follow (its snapshot) cannot be read. Durable after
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
        _writer.Write();
        return new RecoveredGroup(group, tail.HardState, tail.Config, Snapshot: null, [], tail.Suspicion);
    }

    /// <summary>
    /// Forced recovery (<see cref="Offline.ForcedRecovery"/>): this replica alone votes from the next entry on. Durable after <see cref="Sync"/>.
    /// </summary>
    /// <returns>Index of the entry that says so, and the new term.</returns>
    internal (ulong Index, ulong Term) RecoverAlone(GroupId group, NodeUid self, string note)
    {
        CheckUsable();
        var tail = _groups[group];
        var term = Math.Max(tail.HardState.Term, tail.LastTerm) + Offline.ForcedRecovery.TermStep;
        var config = GroupConfigs.Of([self], [], new ConfigHistory(tail.Base, tail.Snapshot?.Config ?? tail.Config, tail.Entries).Current.Plan);
        config.Forced = true;
        var entry = new Entry { Index = tail.Last + 1, Term = term, Kind = EntryKind.Config, Payload = config.ToByteString() };
        _groups.Force(tail, new HardState(term, NodeUid.None, tail.HardState.Commit), note);
        MakeRoom(BatchEncoder.TableBound(tail) + BatchEncoder.SizeBound(new LogWrite(group, tail.HardState, [entry])), newGroups: 0);
        var encoder = _writer.Begin();
        encoder.Suspicion(group, suspicion: null);
        encoder.ForcedRecovery(group, note);
        encoder.HardState(group, tail.HardState);
        encoder.Entry(group, entry);
        Invariant.Check(tail.TryAppend(entry, _writer.End.Segment), $"group {group}: entry {entry.Index} leaves a gap after {tail.Last}");
        _writer.Write();
        return (entry.Index, term);
    }

    /// <summary>Goes on where recovery found the log's end. Only now is it known that it can; from here on the directory is changed.</summary>
    void GoOn(LogRecovery recovery)
    {
        _groups.Adopt(recovery.Tails);
        _writer.StartAt(recovery.End, recovery.NextBatch);
        _segments.Adopt(recovery);
        if (recovery.Damages.Count > 0) Rewrite(recovery.Damages);
        else GoOnInLastSegment(recovery);
        _groups.CopyAllVotes();
    }

    void GoOnInLastSegment(LogRecovery recovery)
    {
        var end = recovery.End;
        var file = _segments.Open(end.Segment);
        _writer.GoOnIn(file);
        if (recovery.HasTornTail) UnsureTail.Clear(file, end.Offset);

        // What was read may have come from memory and not from the disk: a process that died before its sync, or because of it, leaves
        // pages and names behind. Recovered state is acted upon, so it is made durable first.
        UnsureTail.WriteAgain(file, recovery.Named, end);
        file.Sync();
        _segments.Measure(end.Segment, file);
        ReleaseSegments();
        Reserve();

        // What this version writes does not go into a segment that says it is of another one.
        if (recovery.LastVersion != LogFormat.Version) Rotate(batchBound: 0);
        else Seal();
    }

    /// <summary>
    /// Writes everything that is left into a segment that needs none before it, so that the damage is met once and not again after
    /// the groups were repaired.
    /// </summary>
    void Rewrite(IReadOnlyList<LogDamage> damages)
    {
        _segments.DeletePutAside();
        StartSegment(_writer.End.Segment + 1, batchBound: 0, standsAlone: true);
        _segments.Replace(_writer.End.Segment, damages);
    }

    /// <summary>Makes room for a batch, in the next segment if need be.</summary>
    /// <exception cref="DiskFullException">There is none; nothing was changed.</exception>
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
    /// Makes a segment of the spare file, with the table of all groups at its head, and gives it its name when both
    /// are durable. So a segment that has its name has a readable head, or is damaged.
    /// </summary>
    void StartSegment(ulong sequence, long batchBound, bool standsAlone)
    {
        var previousEnd = standsAlone ? LogFormat.StandsAlone : _writer.End.Offset;
        long carriedBytes = 0;
        var carried = standsAlone ? _old.ChooseAll(out carriedBytes) : _old.ChooseCarried(sequence, out carriedBytes);
        var tableBytes = _groups.TableBound;

        // Moving entries wins room only later: a disk that has none for it now must not stop the log for that.
        if (!standsAlone && carried.Count > 0 && !_segments.CanReserve(SegmentWriter.HeadBound(tableBytes, carriedBytes) + batchBound))
            (carried, carriedBytes) = ([], 0);
        _old.FindLaggards(carried);

        // Before anything else is changed: there may be no room.
        var spare = _segments.TakeSpare(Math.Max(_options.SegmentBytes, SegmentWriter.HeadBound(tableBytes, carriedBytes) + batchBound));
        try
        {
            _writer.BeginSegment(spare, sequence, previousEnd, _groups.All, carried);
            _segments.Name(sequence, spare);
            _groups.MoveTo(sequence, carried);
            _writer.SegmentIsNamed();
        }
        catch (DiskFullException e)
        {
            throw new IOException($"a write within reserved space found no room: {e.Message}", e);
        }

        Reserve();
    }

    /// <summary>Invariant: called only when all that the groups know is durable.</summary>
    void ReleaseSegments()
    {
        Invariant.Check(_writer.Durable == _writer.End, "segments are released before what releases them is durable");
        _segments.Release(_groups.ReleaseUpTo(_writer.End.Segment));
    }

    void CheckUsable()
    {
        if (_failure is { } failure) throw new IOException("The log failed before and takes nothing any more: " + failure.Message, failure);
    }
}
