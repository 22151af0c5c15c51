using System.Collections.Concurrent;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// The replies to the requests of grains' handlers, which a later run of the same handler gets instead of a second effect (guarantee G12). One
/// thread changes the records, and any thread may read them. Deterministic: the time and the capacity come from the entries.
/// </summary>
sealed class NestedRecords
{
    /// <summary>The longest time that passes between two entries. An outage or a clock that is ahead therefore expires no record.</summary>
    public const ulong MaxStepMs = 20_000;

    /// <summary>How long a record outlives the deadline of its outermost call.</summary>
    public const ulong MarginMs = 30_000;

    /// <summary>The approximate memory of a record, excluding its reply and its list of requests.</summary>
    const int OverheadBytes = 560;

    /// <summary>The approximate memory of a read that a record carries, excluding its reply.</summary>
    const int ReadOverheadBytes = 240;

    /// <summary>The number of a target's newest records that <see cref="MethodsOfOtherRuns"/> examines.</summary>
    const int MaxExamined = 64;

    readonly ConcurrentDictionary<Key, Entry> _byRequest = new(concurrencyLevel: 1, capacity: 0);
    readonly ConcurrentDictionary<Key, Entry> _newestByTarget = new(concurrencyLevel: 1, capacity: 0);
    readonly ConcurrentDictionary<Key, NestedRead> _reads = new(concurrencyLevel: 1, capacity: 0);
    readonly Queue<Entry> _oldest = new();
    long _nowMs;

    /// <summary>When the newest of the records was stored that were removed before they expired.</summary>
    long _evictedMs = long.MinValue;

    public int Count => _oldest.Count;

    public long Bytes { get; private set; }

    /// <summary>Returns the records of two partitions, oldest first. A split has copied records to both, and only their owner updates them.</summary>
    public static IEnumerable<NestedRecord> Unite(IEnumerable<NestedRecord> lower, IEnumerable<NestedRecord> upper) => lower.Concat(upper)
        .OrderByDescending(record => record.Reply.Version)
        .DistinctBy(record => Key.OfRequest(record.Request))
        .OrderByDescending(record => record.AgeMs);

    /// <summary>Returns the first reply to a request, together with the request as the first run sent it.</summary>
    public (NestedRequest Request, CommandReply Reply)? Find(NestedRequest? request) =>
        request is not null && _byRequest.TryGetValue(Key.OfRequest(request), out var entry) && entry.Reply is { } reply
            ? (entry.Request, reply)
            : null;

    /// <summary>Returns the first reply to a request that changed nothing, if the record of a later request has carried it here.</summary>
    public NestedRead? FindRead(NestedRequest request) => _reads.GetValueOrDefault(Key.OfRequest(request));

    /// <summary>Returns the method of each record that other runs of a request's handler have left at its target.</summary>
    public IEnumerable<uint> MethodsOfOtherRuns(NestedRequest request)
    {
        var entry = _newestByTarget.GetValueOrDefault(Key.OfTarget(request));
        for (var examined = 0; entry is not null && examined < MaxExamined; examined++, entry = entry.Previous)
            if (entry.Request.Run != request.Run) yield return entry.Request.Method;
    }

    /// <summary>Returns whether a record was removed early that may have belonged to an earlier run of a request.</summary>
    public bool MayHaveEvicted(NestedRequest request) => Volatile.Read(ref _evictedMs) >= Volatile.Read(ref _nowMs) - request.KeepMs;

    /// <summary>Stores or replaces the reply to a request, and removes the oldest records beyond the capacity.</summary>
    public void Store(NestedRequest? request, CommandReply reply)
    {
        if (request is null) return;
        if (_byRequest.TryGetValue(Key.OfRequest(request), out var known))
        {
            Bytes -= known.Bytes;
            known.Reply = reply;
            Bytes += known.Bytes;
        }
        else
        {
            Add(new Entry(request, _nowMs) { Reply = reply });
        }

        while (Bytes > request.CapacityKib * 1024L)
        {
            var evicted = RemoveOldest();
            if (!HasExpired(evicted)) Volatile.Write(ref _evictedMs, evicted.StoredMs);
        }
    }

    /// <summary>Advances the time. Records expire in their order, so one that is kept for long delays those behind it.</summary>
    public void Pass(ulong ms)
    {
        Volatile.Write(ref _nowMs, _nowMs + (long)Math.Min(ms, MaxStepMs));
        while (_oldest.TryPeek(out var oldest) && HasExpired(oldest)) RemoveOldest();
    }

    public NestedRecord[] Capture() =>
        [.. _oldest.Select(entry => new NestedRecord { Request = entry.Request, Reply = entry.Reply, AgeMs = (ulong)(_nowMs - entry.StoredMs) })];

    /// <summary>Adds a record of a snapshot as the newest one.</summary>
    /// <exception cref="InvalidDataException">The record is incomplete or a duplicate.</exception>
    public void Restore(NestedRecord record)
    {
        if (record is not { Request: not null, Reply: not null } || Find(record.Request) is not null)
            throw new InvalidDataException("partition snapshot: the record of a nested call is incomplete or a duplicate");
        Add(new Entry(record.Request, _nowMs - (long)record.AgeMs) { Reply = record.Reply });
    }

    bool HasExpired(Entry entry) => _nowMs - entry.StoredMs >= entry.Request.KeepMs + (long)MarginMs;

    void Add(Entry entry)
    {
        var target = Key.OfTarget(entry.Request);
        entry.Previous = _newestByTarget.GetValueOrDefault(target);
        _newestByTarget[target] = _byRequest[Key.OfRequest(entry.Request)] = entry;
        foreach (var read in entry.Request.Reads) _reads[target with { Part = read.Request }] = read;
        _oldest.Enqueue(entry);
        Bytes += entry.Bytes;
    }

    Entry RemoveOldest()
    {
        var entry = _oldest.Dequeue();
        Bytes -= entry.Bytes;
        _byRequest.TryRemove(Key.OfRequest(entry.Request), out _);
        _newestByTarget.TryRemove(KeyValuePair.Create(Key.OfTarget(entry.Request), entry));
        foreach (var read in entry.Request.Reads) _reads.TryRemove(Key.OfTarget(entry.Request) with { Part = read.Request }, out _);

        // A newer record of the same target may still refer to this one.
        entry.Previous = null;
        entry.Reply = null;
        return entry;
    }

    readonly record struct Key(ulong ParentHigh, ulong ParentLow, ulong Part)
    {
        public static Key OfRequest(NestedRequest request) => new(request.ParentHigh, request.ParentLow, request.Request);

        public static Key OfTarget(NestedRequest request) => new(request.ParentHigh, request.ParentLow, request.Target);
    }

    sealed class Entry(NestedRequest request, long storedMs)
    {
        public NestedRequest Request => request;

        public long StoredMs => storedMs;

        /// <summary>Gets or sets the reply, which is null after the record was removed.</summary>
        public CommandReply? Reply { get; set; }

        /// <summary>Gets or sets the previous record of the same handler at the same target.</summary>
        public Entry? Previous { get; set; }

        public long Bytes => OverheadBytes + (sizeof(uint) * request.Follows.Count) + ReadBytes + (Reply?.PartReply.Length ?? 0);

        int ReadBytes => request.Reads.Count == 0 ? 0 : request.Reads.Sum(read => ReadOverheadBytes + read.Reply.Length);
    }
}
