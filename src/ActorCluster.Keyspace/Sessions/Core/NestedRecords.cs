using System.Collections.Concurrent;
using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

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

    /// <summary>The most that the replies take in one partition, in KiB.</summary>
    public const int MaxCapacityKib = 16 * 1024;

    /// <summary>The number of a target's newest records that <see cref="MethodsOfOtherRuns"/> examines.</summary>
    const int MaxExamined = 64;

    readonly ConcurrentDictionary<NestedKey, StoredRecord> _newestByTarget = new(concurrencyLevel: 1, capacity: 0);

    /// <summary>The other records, by their requests and by the reads that they carry. Most handlers change a grain only once.</summary>
    readonly ConcurrentDictionary<NestedKey, StoredRecord> _older = new(concurrencyLevel: 1, capacity: 0);

    readonly ConcurrentDictionary<ulong, StoredRecord> _bySlot = new(concurrencyLevel: 1, capacity: 0);
    readonly Queue<StoredRecord> _oldest = new();
    readonly EvictedSlots _evicted = new();
    long _recordBytes;
    long _nowMs;

    /// <summary>When the newest of the records was stored that were forgotten before they expired, together with their slots.</summary>
    long _forgottenMs = long.MinValue;

    public int Count => _oldest.Count;

    public long Bytes => _recordBytes + _evicted.Bytes;

    /// <exception cref="InvalidDataException">The bytes are not a record.</exception>
    public static NestedRecord Parse(ByteString captured)
    {
        try
        {
            return NestedRecord.Parser.ParseFrom(captured);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("partition snapshot: the record of a nested call is invalid", e);
        }
    }

    /// <summary>Returns the records of two partitions, oldest first. A split has copied records to both, and only their owner updates them.</summary>
    public static IEnumerable<NestedRecord> Unite(IEnumerable<NestedRecord> lower, IEnumerable<NestedRecord> upper) => lower.Concat(upper)
        .OrderByDescending(record => record.Reply?.Version)
        .DistinctBy(record => (NestedKey.OfRequest(record.Request), record.Reply is null ? record.Request.Slot : 0))
        .OrderByDescending(record => record.AgeMs);

    /// <summary>Returns whether any run of a request's handler has left a record at its target.</summary>
    public bool HasAnyFor(NestedRequest request) => _newestByTarget.ContainsKey(NestedKey.OfTarget(request));

    public StoredRecord? Find(NestedRequest? request) => request is not null && Holder(request) is { } record && record.Key.Part == request.Request
        ? record
        : null;

    /// <summary>Returns why a request must not take effect, because it or another one in its slot has or may have done so, or null.</summary>
    public Failure? CheckSlot(NestedRequest? request)
    {
        if (RivalOf(request) is { } rival) return CallPath.RejectionBy(rival);
        return request is { MayBeForgotten: true } && Find(request) is null ? CallPath.RejectionWithoutRecord() : CheckEvicted(request);
    }

    /// <summary>The part of <see cref="CheckSlot"/> for a record that was evicted. Like it, it needs the thread that changes the records.</summary>
    public Failure? CheckEvicted(NestedRequest? request) =>
        request is not null && _evicted.HasRivalOf(request) && Find(request) is null ? CallPath.RejectionAfterEviction() : null;

    /// <summary>
    /// Like <see cref="CheckSlot"/>, for a request that has changed nothing so far. If the earlier run had a rejected call in the slot first, this
    /// may be that call, and only its commit shows otherwise.
    /// </summary>
    public Failure? CheckSlotEarly(NestedRequest? request) => RivalOf(request) is { ReusesSlot: false } rival ? CallPath.RejectionBy(rival) : null;

    /// <summary>Returns the first reply to a request that changed nothing, if the record of a later request has carried it here.</summary>
    public NestedRead? FindRead(NestedRequest request) => Holder(request)?.ReplyTo(request.Request);

    /// <summary>Returns that reply together with its report, or null.</summary>
    public GrainReply? ReplayRead(NestedRequest request)
    {
        if (FindRead(request) is not { } read) return null;
        var report = new NestedReport { WasReplayed = true, EarlierMethods = { MethodsOfOtherRuns(request) } };
        if (read.ReplyType == ErasureRules.VoidType) return new GrainReply { Failure = ErasureRules.ErasedReply(), Nested = report };
        return new GrainReply { MessageType = read.ReplyType, Message = read.Reply, WroteNothing = true, Nested = report };
    }

    /// <summary>Returns the method of each record that other runs of a request's handler have left at its target.</summary>
    public IEnumerable<uint> MethodsOfOtherRuns(NestedRequest request)
    {
        var record = _newestByTarget.GetValueOrDefault(NestedKey.OfTarget(request));
        for (var examined = 0; record is not null && examined < MaxExamined; examined++, record = record.Previous)
            if (record.Run != request.Run) yield return record.Method;
    }

    /// <summary>
    /// Marks the request of a retry if its record could have expired or been forgotten. A snapshot does not say when that has last happened, so the
    /// leader decides, and the replicas follow the mark.
    /// </summary>
    public NestedRequest MarkIfForgotten(NestedRequest request)
    {
        var windowMs = request.RetryWindowMs;
        var mayBeGone = windowMs > request.KeepMs + MarginMs || Volatile.Read(ref _forgottenMs) >= Volatile.Read(ref _nowMs) - windowMs;
        return windowMs > 0 && mayBeGone && Find(request) is null ? new NestedRequest(request) { MayBeForgotten = true } : request;
    }

    /// <summary>Returns what a handler must know about a request that has ended.</summary>
    /// <param name="request">The request.</param>
    /// <param name="ofCallee">What the requests of the called handler have reported, or null.</param>
    public NestedReport ReportOn(NestedRequest request, NestedReport? ofCallee = null)
    {
        var report = ofCallee?.Clone() ?? new NestedReport();
        if (Find(request) is { } first)
        {
            if (first.Run == request.Run) report.Wrote = true;
            else report = ReplayOf(first.Parse().Request);
            report.IsRecorded = true;
            report.IsAtMostOnce |= first.IsAtMostOnce;
        }

        report.EarlierMethods.Add(MethodsOfOtherRuns(request));
        return report;
    }

    /// <summary>Stores or replaces the reply to a session's nested request, and evicts old records, whose slots take half as much again.</summary>
    public void Store(SessionRef? session, CommandReply reply)
    {
        if (session?.Nested is not { } request) return;
        if (Find(request) is { } known)
        {
            _recordBytes -= known.Bytes;
            known.Replace(reply);
            _recordBytes += known.Bytes;
        }
        else
        {
            Add(new StoredRecord(request, reply, _nowMs));
        }

        var capacity = session.NestedCapacityKib * 1024L;
        while (_recordBytes > capacity)
        {
            if (RetireOldest() is { Slot: not 0 } evicted && !HasExpired(evicted.StoredMs, evicted.KeepMs))
                _evicted.Add(evicted.Slot, evicted.Run, evicted.StoredMs, evicted.KeepMs);
        }

        while (_evicted.Bytes > capacity / 2) Volatile.Write(ref _forgottenMs, Math.Max(_forgottenMs, _evicted.RemoveOldest().StoredMs));
    }

    /// <summary>Replaces the records of some targets, if a function returns another one.</summary>
    public void ReplaceRecords(IReadOnlySet<ulong> targets, Func<NestedRecord, NestedRecord?> replace)
    {
        foreach (var record in _oldest)
        {
            if (!targets.Contains(record.Target) || replace(record.Parse()) is not { } replacement) continue;
            _recordBytes -= record.Bytes;
            record.Replace(replacement);
            _recordBytes += record.Bytes;
        }
    }

    /// <summary>Returns whether <see cref="Renew"/> would change something.</summary>
    public bool CanRenew(NestedRequest request) => NeededBy(request) is { IsRenewed: false };

    /// <summary>Keeps the record that has replayed or rejected a request for another period, because a message is retried without limit.</summary>
    public void Renew(NestedRequest request)
    {
        if (NeededBy(request) is not { IsRenewed: false } record) return;
        _recordBytes -= record.Bytes;
        record.Renew();
        _recordBytes += record.Bytes;
    }

    /// <summary>Advances the time. Records expire in their order, so one that is kept for long delays those behind it.</summary>
    public void Pass(ulong ms)
    {
        if (ms == 0) return;
        Volatile.Write(ref _nowMs, _nowMs + (long)Math.Min(ms, MaxStepMs));
        while (_oldest.TryPeek(out var oldest) && HasExpired(oldest.StoredMs, oldest.KeepMs)) RetireOldest();
        while (_evicted.Oldest is { } slot && HasExpired(slot.StoredMs, slot.KeepMs)) _evicted.RemoveOldest();
    }

    /// <summary>Returns the present records, each a serialized <see cref="NestedRecord"/>. Any thread may enumerate them later.</summary>
    public IEnumerable<ByteString> Capture()
    {
        var captured = new List<(byte[] Content, ulong AgeMs)>(_oldest.Count);
        foreach (var record in _oldest) captured.Add((record.Content, (ulong)(_nowMs - record.StoredMs)));
        var slots = _evicted.Capture(_nowMs).Select(slot => slot.ToByteString());
        return slots.Concat(captured.Select(record => WithAge(record.Content, record.AgeMs)));
    }

    /// <summary>Adds a record of a snapshot as the newest one.</summary>
    /// <exception cref="InvalidDataException">The record is invalid, incomplete or a duplicate.</exception>
    public void Restore(ByteString captured)
    {
        var record = Parse(captured);
        if (record is { Request: { Slot: not 0 } evicted, Reply: null })
        {
            // Any record before the oldest slot may have been forgotten.
            if (_evicted.Oldest is null) _forgottenMs = _nowMs - (long)record.AgeMs - 1;
            _evicted.Add(evicted.Slot, evicted.Run, _nowMs - (long)record.AgeMs, evicted.KeepMs);
            return;
        }

        if (record is not { Request: not null, Reply: not null } || Find(record.Request) is not null)
            throw new InvalidDataException("partition snapshot: the record of a nested call is incomplete or a duplicate");
        Add(new StoredRecord(record.Request, record.Reply, _nowMs - (long)record.AgeMs));
    }

    static NestedReport ReplayOf(NestedRequest first) =>
        new() { WasReplayed = true, WritesFurther = first.WritesFurther, Follows = { PackedNumbers.Unpack(first.Follows) } };

    /// <summary>The age is the last field, and protobuf messages concatenate.</summary>
    static ByteString WithAge(byte[] content, ulong ageMs)
    {
        var age = new NestedRecord { AgeMs = ageMs };
        var bytes = new byte[content.Length + age.CalculateSize()];
        content.CopyTo(bytes, 0);
        age.WriteTo(bytes.AsSpan(content.Length));
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    bool HasExpired(long storedMs, uint keepMs) => _nowMs - storedMs >= keepMs + (long)MarginMs;

    /// <summary>Returns the record that is a request's own or carries its reply.</summary>
    StoredRecord? Holder(NestedRequest request)
    {
        if (!_newestByTarget.TryGetValue(NestedKey.OfTarget(request), out var newest)) return null;
        if (newest.Key.Part == request.Request) return newest;
        return _older.GetValueOrDefault(NestedKey.OfRequest(request)) ?? (newest.Reads.Contains(request.Request) ? newest : null);
    }

    NestedRequest? RivalOf(NestedRequest? request)
    {
        if (request is null || !_bySlot.TryGetValue(request.Slot, out var holder) || Find(request) is not null) return null;

        // A call that has called back is recorded under an ID that includes its run. Its session recognizes its own retries.
        var isOwn = holder.Run == request.Run && holder.Key.Part == (request.Request ^ request.Run);
        return isOwn || holder.Key == NestedKey.OfRequest(request) ? null : holder.Parse().Request;
    }

    void Add(StoredRecord record)
    {
        var target = record.Key with { Part = record.Target };
        if (_newestByTarget.TryGetValue(target, out var previous))
        {
            // Readers must find the previous record at every moment, so it is indexed before it is replaced.
            _older[previous.Key] = previous;
            foreach (var read in previous.Reads) _older.TryAdd(previous.Key with { Part = read }, previous);
            record.Previous = previous;
            previous.Next = record;
        }

        _newestByTarget[target] = record;
        if (record.Slot != 0) _bySlot[record.Slot] = record;
        _oldest.Enqueue(record);
        _recordBytes += record.Bytes;
    }

    StoredRecord? NeededBy(NestedRequest request) => Holder(request) ?? _bySlot.GetValueOrDefault(request.Slot);

    /// <summary>Removes and returns the oldest record. If that was renewed, it becomes the newest one instead, and the result is null.</summary>
    StoredRecord? RetireOldest()
    {
        var oldest = RemoveOldest();
        if (!oldest.IsRenewed) return oldest;
        var record = oldest.Parse();
        record.Request.IsRenewed = false;
        Add(new StoredRecord(record.Request, record.Reply, _nowMs));
        return null;
    }

    StoredRecord RemoveOldest()
    {
        var record = _oldest.Dequeue();
        _recordBytes -= record.Bytes;
        _bySlot.TryRemove(KeyValuePair.Create(record.Slot, record));
        if (record.Next is not { } next)
        {
            _newestByTarget.TryRemove(record.Key with { Part = record.Target }, out _);
            return record;
        }

        next.Previous = null;
        foreach (var part in record.Reads.Append(record.Key.Part)) _older.TryRemove(KeyValuePair.Create(record.Key with { Part = part }, record));
        return record;
    }
}
