using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// The dead letters of a partition: a part of its replicated state. A letter belongs to the hash of its sender, and follows that hash through splits,
/// merges and restores. Invariant: the totals row matches the letter rows, and exists only once the queue has been used.
/// </summary>
sealed class DeadLetterQueue
{
    /// <summary>The size that a letter counts for in addition to its stored form. It is part of the replicated rules.</summary>
    const int OverheadBytes = 128;

    /// <summary>
    /// A letter's number is its time followed by this many bits, so that letters of different clusters and partitions rarely collide.
    /// </summary>
    const int CounterBits = 20;

    const int ChunkBytes = 256 * 1024;

    readonly IRowStore _rows;
    DeadLetterTotals _totals;

    public DeadLetterQueue(IRowStore rows) => (_rows, _totals) = (rows, TotalsOf(rows));

    /// <summary>Gets the current totals. Any thread may read them, and none may change them.</summary>
    public DeadLetterTotals Totals => Volatile.Read(ref _totals);

    /// <summary>Returns the size that a letter without an id counts for.</summary>
    public static long BytesOf(DeadLetter letter) => OverheadBytes + letter.CalculateSize();

    public static DeadLetter LetterOf(PendingMessage pending, DeliveryAttempts attempts, Failure failure) => new(LetterOf(attempts, failure))
    {
        Kind = pending.Message.Kind,
        Identity = pending.Message.Identity,
        MessageType = pending.Message.MessageType,
        Message = pending.Message.Message,
        SenderKind = pending.Sender.Kind,
        SenderIdentity = pending.Sender.Identity,
        TraceParent = pending.Message.TraceParent,
        WasRetried = pending.Message.WasRetried,
        IdempotencyKey = pending.Message.IdempotencyKey,
        Context = pending.Message.Context,
    };

    public static DeadLetter LetterOf(GrainRef grain, ReminderState reminder, DeliveryAttempts tried, Failure last) => new(LetterOf(tried, last))
    {
        Kind = grain.Kind,
        Identity = grain.Identity,
        MessageType = reminder.MessageType,
        Message = reminder.Message,
        SenderKind = grain.Kind,
        SenderIdentity = grain.Identity,
        TraceParent = reminder.TraceParent,
        Reminder = reminder.Name,
        DueMs = reminder.DueMs,
    };

    /// <summary>Returns the id of a letter from a snapshot or a backup.</summary>
    /// <exception cref="InvalidDataException">The id is malformed or does not belong to the letter's sender.</exception>
    public static DeadLetterId IdOf(DeadLetter letter) =>
        DeadLetterId.TryParse(letter.Id, out var id) && id.Hash == StableHash.Of(letter.SenderIdentity)
            ? id
            : throw new InvalidDataException("a dead letter has an id that does not match its sender");

    /// <summary>Returns the stored form of a letter. The row's key holds the id.</summary>
    public static ByteString ValueOf(DeadLetter letter) => new DeadLetter(letter) { Id = "" }.ToByteString();

    /// <summary>Returns the totals after a stored letter is added or, with a negative sign, removed.</summary>
    public static DeadLetterTotals With(DeadLetterTotals totals, ByteString value, int sign = 1) =>
        new(totals) { Count = totals.Count + sign, Bytes = totals.Bytes + (sign * (long)(OverheadBytes + value.Length)) };

    public static DeadLetterTotals TotalsOf(IRowReader rows) =>
        rows.TryGet(GrainRows.DeadLetterTotals, out var row) ? DeadLetterTotals.Parser.ParseFrom(row) : new DeadLetterTotals();

    /// <summary>Reads the letters whose senders lie in a range, ordered by id.</summary>
    /// <param name="rows">The rows of the partition.</param>
    /// <param name="range">The hashes of the senders.</param>
    /// <param name="after">Only greater ids are read.</param>
    public static IEnumerable<DeadLetter> Read(IRowReader rows, HashRange range, DeadLetterId after = default)
    {
        byte[] from = after.Hash >= range.First ? [.. GrainRows.Of(after), 0] : GrainRows.Of(new DeadLetterId(range.First, 0));
        if (after.Hash > range.Last) return [];
        return rows.Read(from, [.. GrainRows.Of(new DeadLetterId(range.Last, ulong.MaxValue)), 0])
            .Select(row => Parse(GrainRows.DeadLetterOf(row.Key), row.Value));
    }

    /// <summary>Returns what a snapshot writes. A queue that was never used writes nothing.</summary>
    public static IEnumerable<GrainStates> Chunks(IRowReader rows, HashRange range)
    {
        var last = TotalsOf(rows).LastNumber;
        if (last == 0) yield break;
        var (chunk, bytes) = (new GrainStates { LastDeadLetter = last }, 0);
        foreach (var letter in Read(rows, range))
        {
            if (bytes >= ChunkBytes)
            {
                yield return chunk;
                (chunk, bytes) = (new GrainStates { LastDeadLetter = last }, 0);
            }

            chunk.DeadLetters.Add(letter);
            bytes += letter.CalculateSize();
        }

        yield return chunk;
    }

    public DeadLetter? Find(DeadLetterId id) => _rows.TryGet(GrainRows.Of(id), out var row) ? Parse(id, row) : null;

    /// <summary>Adds a new letter and sets its id, unless the queue would exceed its capacity.</summary>
    /// <param name="letter">The letter, without an id.</param>
    /// <param name="maxBytes">The capacity. It comes from the log entry, so replicas with different settings agree.</param>
    /// <param name="timeMs">The partition's time.</param>
    public bool TryAdd(DeadLetter letter, long maxBytes, ulong timeMs)
    {
        if (_totals.Bytes + BytesOf(letter) > maxBytes) return false;
        letter.Id = new DeadLetterId(StableHash.Of(letter.SenderIdentity), Math.Max(_totals.LastNumber + 1, timeMs << CounterBits)).ToString();
        Put(letter);
        return true;
    }

    /// <summary>Stores a letter under its own id, whatever the capacity: a merge or a restore must not lose letters.</summary>
    public void Put(DeadLetter letter)
    {
        var (id, value) = (IdOf(letter), ValueOf(letter));
        Remove(id);
        _rows.Set(GrainRows.Of(id), value);
        Set(new DeadLetterTotals(With(_totals, value)) { LastNumber = Math.Max(_totals.LastNumber, id.Number) });
    }

    /// <summary>Takes over the letters of a partition that a merge ended. Its ids are never used again.</summary>
    public void TakeIn(IRowReader other)
    {
        foreach (var letter in Read(other, HashRange.All)) Put(letter);
        if (TotalsOf(other).LastNumber is var last && last > _totals.LastNumber) Set(new DeadLetterTotals(_totals) { LastNumber = last });
    }

    public void Remove(DeadLetterId id)
    {
        if (!_rows.TryGet(GrainRows.Of(id), out var value)) return;
        _rows.Remove(GrainRows.Of(id));
        Set(With(_totals, value, sign: -1));
    }

    /// <summary>Removes the letters that a split gave to another partition.</summary>
    public void Remove(HashRange gone)
    {
        foreach (var id in Read(_rows, gone).Select(IdOf).ToArray()) Remove(id);
    }

    static DeadLetter LetterOf(DeliveryAttempts attempts, Failure failure) =>
        new() { Attempts = attempts.Count, FirstFailedMs = attempts.FirstFailedMs, LastFailedMs = attempts.LastFailedMs, Failure = failure };

    static DeadLetter Parse(DeadLetterId id, ByteString value)
    {
        var letter = DeadLetter.Parser.ParseFrom(value);
        letter.Id = id.ToString();
        return letter;
    }

    void Set(DeadLetterTotals totals)
    {
        _rows.Set(GrainRows.DeadLetterTotals, totals.ToByteString());
        Volatile.Write(ref _totals, totals);
    }
}
