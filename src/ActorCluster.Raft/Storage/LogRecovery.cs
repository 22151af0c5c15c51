using System.Buffers.Binary;
using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Reads the log without modifying it. Unreadable data is either a torn tail of unsynced writes, which must be truncated, or damage to durable data.
/// The batches distinguish the two: each records the position that was durable when it was written, so unreadable bytes before a position that any
/// readable batch records are damage. So is anything that is missing before the position in the <see cref="LogEndFile"/>, which also protects the
/// last batch. After damage, reading resumes at the next intact record or batch. <see cref="RecoveredLogs"/> determines what the groups have lost.
/// </summary>
sealed class LogRecovery(IFileSystem files, string directory, VoteCopy? votes, LogPosition? recordedEnd)
{
    readonly RecoveredLogs _logs = new(votes);
    LogPosition? _horizon;

    /// <summary>Gets the end of the last complete batch. Everything after it must be truncated.</summary>
    public LogPosition End { get; private set; }

    /// <summary>Gets the last position that a batch records as durable.</summary>
    public LogPosition Named { get; private set; }

    /// <summary>Gets a value that indicates whether any nonzero bytes follow <see cref="End"/>.</summary>
    public bool HasTornTail { get; private set; }

    /// <summary>Gets the format version of the last segment, or 0 if its header is unreadable.</summary>
    public uint LastVersion { get; private set; }

    public ulong NextBatch { get; private set; }

    /// <summary>Gets the lengths of the segments that were read, oldest first.</summary>
    public SortedDictionary<ulong, long> Segments { get; } = [];

    /// <summary>Gets the older segments that a later standalone segment replaces.</summary>
    public List<ulong> Superseded { get; } = [];

    /// <summary>Gets the damage that was found.</summary>
    public IReadOnlyList<LogDamage> Damages => _logs.Damages;

    public IEnumerable<GroupTail> Tails => _logs.Tails;

    /// <summary>Gets a callback that receives the position and header of every record read, in order.</summary>
    public Action<LogPosition, RecordHeader>? Observer { get; init; }

    public void Run(IReadOnlyList<ulong> sequences)
    {
        var first = sequences.Count - 1;
        while (first > 0 && TryReadHeader(sequences[first]) is not { PreviousEnd: LogFormat.StandsAlone }) first--;
        Superseded.AddRange(sequences.Take(first));

        for (var i = first; i < sequences.Count; i++)
        {
            if (i > first)
            {
                for (var missing = sequences[i - 1] + 1; missing < sequences[i]; missing++) Lose(missing, 0, "the file is missing");
            }

            ReplaySegment(sequences[i], isOldest: i == first, next: i == sequences.Count - 1 ? null : sequences[i + 1]);
        }

        if (recordedEnd is { } end && End < end)
            Lose(End.Segment, End.Offset, $"the log ends here, but it was durable up to offset {end.Offset} of {LogFormat.SegmentName(end.Segment)}");
    }

    /// <inheritdoc cref="RecoveredLogs.Finish"/>
    public List<RecoveredGroup> ToGroups() => _logs.Finish(LogFormat.SegmentName(Segments.Keys.First()));

    void ReplaySegment(ulong sequence, bool isOldest, ulong? next)
    {
        using var file = files.Open(SegmentPath(sequence), FileOpening.Read);
        var reader = new SegmentReader(file);
        Segments.Add(sequence, reader.Length);
        var header = ReadHeader(reader, sequence);
        LastVersion = header?.Version ?? 0;
        if (isOldest) NextBatch = header?.FirstBatch ?? 0;

        var end = next is { } n && TryReadHeader(n) is { PreviousEnd: > 0 } following ? following.PreviousEnd : (long?)null;
        _horizon = next is null ? null : new LogPosition(sequence, end ?? long.MaxValue);
        long offset = LogFormat.SectorBytes;
        var isHead = true;
        while (offset < (end ?? reader.Length))
        {
            if (TryReadBatchStart(reader, sequence, offset, out var start, out var length, out var count)
                && (start.Group == NextBatch || NextBatch == 0))
            {
                if (FirstBadRecord(reader.Read(offset, length), sequence, offset, count) >= 0 && !WasDurable(reader, sequence, offset)) break;
                ReplayBatch(reader.Read(offset, length), sequence, offset, isHead, isOldest);
                NextBatch = start.Group + 1;
                Named = DurableBefore(start);
                offset += LogFormat.AlignUp(length);
            }
            else if (!TrySkipDamage(reader, sequence, ref offset, end))
            {
                break;
            }

            isHead = false;
        }

        if (isHead && next is null) Lose(sequence, LogFormat.SectorBytes, "the table of groups at its head cannot be read");
        End = new LogPosition(sequence, offset);
        if (next is not null) return;
        HasTornTail = HasAnythingBehind(reader, offset);
        if (EndsWithinBatch(reader, sequence, offset)) Lose(sequence, offset, $"the file is truncated at {reader.Length}");
    }

    /// <summary>
    /// Returns whether the file ends within the batch before or after the given offset. No crash causes that, because a segment has its whole length
    /// before it gets its name.
    /// </summary>
    static bool EndsWithinBatch(SegmentReader reader, ulong sequence, long offset)
    {
        var rest = reader.Length - offset;
        if (rest < LogFormat.SectorBytes) return rest != 0;
        return !TryReadBatchStart(reader, sequence, offset, out _, out var length, out _) && length > rest;
    }

    /// <summary>Reads the header of the segment being replayed. A damaged header does not cause the loss of any record.</summary>
    SegmentHeader? ReadHeader(SegmentReader reader, ulong sequence)
    {
        try
        {
            return LogFormat.ReadSegmentHeader(reader.Read(0, LogFormat.SectorBytes), sequence, SegmentPath(sequence));
        }
        catch (LogDamagedException e)
        {
            _logs.Damages.Add(new LogDamage(LogFormat.SegmentName(sequence), 0, Group: null, Index: null, e.Reason));
            return null;
        }
    }

    SegmentHeader? TryReadHeader(ulong sequence)
    {
        try
        {
            using var file = files.Open(SegmentPath(sequence), FileOpening.Read);
            Span<byte> sector = stackalloc byte[LogFormat.SectorBytes];
            var read = file.ReadFully(0, sector);
            return LogFormat.ReadSegmentHeader(sector[..read], sequence, SegmentPath(sequence));
        }
        catch (LogDamagedException)
        {
            return null; // reported when the segment itself is replayed
        }
    }

    /// <summary>
    /// Handles a missing batch. If the cause is damage, reports it and skips to the next batch or the end of the segment. Returns false if the log
    /// ends here.
    /// </summary>
    bool TrySkipDamage(SegmentReader reader, ulong sequence, ref long offset, long? end)
    {
        if (!WasDurable(reader, sequence, offset)) return false;
        for (var position = offset; position < (end ?? reader.Length); position += LogFormat.SectorBytes)
        {
            if (!TryReadBatchStart(reader, sequence, position, out var start, out _, out _) || start.Group < NextBatch) continue;
            Lose(sequence, offset, $"everything up to the batch at offset {position} cannot be read");
            NextBatch = start.Group;
            offset = position;
            return true;
        }

        if (end is null) return false;
        Lose(sequence, offset, reader.Length < end
            ? $"the file is truncated at {reader.Length}: everything up to the segment's end at {end} is missing"
            : $"everything up to the segment's end at {end} cannot be read");
        offset = end.Value;
        return true;
    }

    /// <summary>Returns whether the data at an offset was once durable, according to a later batch or the recorded end.</summary>
    bool WasDurable(SegmentReader reader, ulong sequence, long offset)
    {
        // A segment gets its final name only after its head is durable.
        if (offset == LogFormat.SectorBytes || new LogPosition(sequence, offset) < recordedEnd) return true;
        _horizon ??= FindHorizon(reader, sequence, offset);
        return new LogPosition(sequence, offset) < _horizon;
    }

    static LogPosition FindHorizon(SegmentReader reader, ulong sequence, long offset)
    {
        var horizon = new LogPosition(sequence, 0);
        for (var position = offset; position < reader.Length; position += LogFormat.SectorBytes)
        {
            if (!reader.Read(position, LogFormat.SectorBytes).ContainsAnyExcept((byte)0)) continue;
            if (!TryReadBatchStart(reader, sequence, position, out var start, out _, out _)) continue;
            var durable = DurableBefore(start);
            if (durable > horizon) horizon = durable;
        }

        return horizon;
    }

    /// <summary>Returns the position up to which the log was durable when a batch was written.</summary>
    static LogPosition DurableBefore(in RecordHeader start) => new(start.Term, (long)start.Index);

    static bool HasAnythingBehind(SegmentReader reader, long offset)
    {
        for (var position = offset; position < reader.Length; position += LogFormat.SectorBytes)
        {
            if (reader.Read(position, LogFormat.SectorBytes).ContainsAnyExcept((byte)0)) return true;
        }

        return false;
    }

    void ReplayBatch(ReadOnlySpan<byte> batch, ulong sequence, long offset, bool isHead, bool isOldest)
    {
        if (isHead) _logs.BeginTable();
        var position = LogFormat.BatchStartBytes;
        var isWhole = true;
        while (position < batch.Length)
        {
            var place = new LogPosition(sequence, offset + position);
            if (LogFormat.TryReadRecord(batch[position..], sequence, place.Offset) is { } header)
            {
                _logs.Apply(header, batch.Slice(position + LogFormat.RecordHeaderBytes, header.BodyBytes), place, isHead, isOldest);
                Observer?.Invoke(place, header);
                position += LogFormat.RecordHeaderBytes + header.BodyBytes;
                continue;
            }

            isWhole = false;
            LoseRecord(batch[position..], place);
            position = NextRecord(batch, position, sequence, offset);
            if (position < 0) break;
        }

        if (isHead && isWhole) _logs.EndTable();
    }

    void LoseRecord(ReadOnlySpan<byte> bytes, LogPosition place)
    {
        // An intact header identifies the damaged record. After a damaged header, several records of several groups may be lost.
        if (!LogFormat.HasValidHeader(bytes, place.Segment, place.Offset))
        {
            Lose(place.Segment, place.Offset, "a record cannot be read");
            return;
        }

        var header = LogFormat.PeekHeader(bytes);
        _logs.Lose(new LogDamage(
            LogFormat.SegmentName(place.Segment), place.Offset, new GroupId(header.Group),
            header.Kind == RecordKind.Entry ? header.Index : null, $"a record of kind {header.Kind} cannot be read"));
    }

    /// <summary>
    /// Returns the position in the batch of the next intact record header after the damaged record at <paramref name="position"/>, or -1 if there is
    /// none.
    /// </summary>
    static int NextRecord(ReadOnlySpan<byte> batch, int position, ulong sequence, long offset)
    {
        if (LogFormat.HasValidHeader(batch[position..], sequence, offset + position))
        {
            // The record's length is known, so the next record follows it directly.
            var next = position + LogFormat.RecordHeaderBytes + LogFormat.PeekHeader(batch[position..]).BodyBytes;
            return next < batch.Length ? next : -1;
        }

        for (var next = position + 1; next <= batch.Length - LogFormat.RecordHeaderBytes; next++)
        {
            if (LogFormat.HasValidHeader(batch[next..], sequence, offset + next)) return next;
        }

        return -1;
    }

    static bool TryReadBatchStart(SegmentReader reader, ulong sequence, long offset, out RecordHeader start, out int length, out int count)
    {
        length = count = 0;
        start = default;
        var bytes = reader.Read(offset, LogFormat.BatchStartBytes);
        if (LogFormat.TryReadRecord(bytes, sequence, offset) is not { Kind: RecordKind.BatchStart, BodyBytes: LogFormat.BatchStartBodyBytes } header)
            return false;
        start = header;
        length = BinaryPrimitives.ReadInt32LittleEndian(bytes[LogFormat.RecordHeaderBytes..]);
        count = BinaryPrimitives.ReadInt32LittleEndian(bytes[(LogFormat.RecordHeaderBytes + 4)..]);
        return length >= LogFormat.BatchStartBytes && length <= reader.Length - offset && count >= 0;
    }

    /// <summary>Returns the position in the batch of the first invalid record, or -1 if all records are valid and fill the batch exactly.</summary>
    static int FirstBadRecord(ReadOnlySpan<byte> batch, ulong sequence, long offset, int count)
    {
        var position = LogFormat.BatchStartBytes;
        for (var i = 0; i < count; i++)
        {
            if (LogFormat.TryReadRecord(batch[position..], sequence, offset + position) is not { } header) return position;
            position += LogFormat.RecordHeaderBytes + header.BodyBytes;
        }

        return position == batch.Length ? -1 : position;
    }

    void Lose(ulong sequence, long offset, string reason) =>
        _logs.Lose(new LogDamage(LogFormat.SegmentName(sequence), offset, Group: null, Index: null, reason));

    string SegmentPath(ulong sequence) => Path.Combine(directory, LogFormat.SegmentName(sequence));
}
