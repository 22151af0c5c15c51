using ActorCluster.Protocol.Figures;

namespace ActorCluster.Keyspace.Statistics;

/// <summary>
/// Counts requests, their failures and their latencies for the last hour, in slots of 30 seconds. A successful request costs one atomic increment.
/// It needs no timer: the first request after a slot's end closes that slot, so an idle node stays asleep. A history takes at most about 50 kB.
/// This class is thread-safe.
/// </summary>
sealed class RequestHistory(TimeProvider time)
{
    public const int SlotMs = 30_000;

    /// <summary>The number of closed slots that are kept.</summary>
    public const int Slots = 120;

    // The counters of a slot. The latencies come last, so that a closed slot can drop its trailing zeros.
    const int Failed = 0, Untimed = 1, Latencies = 2;

    readonly uint[] _open = new uint[Latencies + LatencyBuckets.Count];
    readonly Queue<(ulong Slot, uint[] Counters)> _closed = new();
    readonly Lock _gate = new();
    ulong _slot;
    long _slotEnds = long.MinValue;

    /// <summary>Gets or sets whether the process records no statistics. Only the benchmark of their cost sets it.</summary>
    public static bool IsPaused { get; set; }

    /// <summary>Returns the slot of a time. Slots follow the wall clock, so that those of different nodes can be added up.</summary>
    public static ulong SlotOf(DateTimeOffset at) => UnixMsOf(at) / SlotMs;

    /// <param name="now">The timestamp at which the request ended.</param>
    /// <param name="took">Its latency, or null if that is unknown or meaningless.</param>
    /// <param name="hasFailed">Whether it failed.</param>
    public void Record(long now, TimeSpan? took, bool hasFailed = false)
    {
        if (now >= Volatile.Read(ref _slotEnds)) CloseSlot(now);
        Interlocked.Increment(ref _open[took is { } latency ? Latencies + LatencyBuckets.Of(latency.TotalSeconds) : Untimed]);
        if (hasFailed) Interlocked.Increment(ref _open[Failed]);
    }

    /// <summary>Adds each slot from <paramref name="fromSlot"/> on, including the open one, to the sum that a function returns for it.</summary>
    public void AddTo(ulong fromSlot, Func<ulong, RequestCounts> sumOf)
    {
        (ulong Slot, uint[] Counters)[] slots;
        lock (_gate) slots = [.. _closed, (_slot, _open.AsSpan().TrimEnd(0u).ToArray())];
        foreach (var (slot, counters) in slots)
        {
            if (slot < fromSlot || counters.Length == 0) continue;
            var sum = sumOf(slot);
            sum.Failures += counters[Failed];
            for (var i = Untimed; i < counters.Length; i++) sum.Requests += counters[i];
            for (var i = Latencies; i < counters.Length; i++) sum.AddLatencies(i - Latencies, counters[i]);
        }
    }

    static ulong UnixMsOf(DateTimeOffset at) => (ulong)Math.Max(0, at.ToUnixTimeMilliseconds());

    /// <summary>A request that races with this counts in one of the two slots, and is never lost.</summary>
    void CloseSlot(long now)
    {
        lock (_gate)
        {
            if (now < _slotEnds) return;
            Span<uint> counters = stackalloc uint[_open.Length];
            for (var i = 0; i < counters.Length; i++) counters[i] = Interlocked.Exchange(ref _open[i], 0);
            _closed.Enqueue((_slot, counters.TrimEnd(0u).ToArray()));
            if (_closed.Count > Slots) _closed.Dequeue();
            (_slot, var elapsedMs) = Math.DivRem(UnixMsOf(time.GetUtcNow()), SlotMs);
            Volatile.Write(ref _slotEnds, time.GetTimestamp() + ((SlotMs - (long)elapsedMs) * time.TimestampFrequency / 1000));
        }
    }
}
