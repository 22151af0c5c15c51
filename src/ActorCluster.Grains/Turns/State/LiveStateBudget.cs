namespace ActorCluster.Grains.Turns;

/// <summary>
/// Bounds the deserialized states and the remote rows that a node keeps between turns, and releases those of idle grains. A grain beyond the budget
/// still works, but deserializes its state or fetches its rows for each turn. This class is thread-safe.
/// </summary>
/// <param name="maxBytes">The maximum total size of the states, as they are serialized.</param>
/// <param name="time">The node's clock.</param>
sealed class LiveStateBudget(long maxBytes, TimeProvider time) : ILiveStateBudget
{
    /// <summary>A state is released after it was unused for one to two of these intervals.</summary>
    public static readonly TimeSpan SweepInterval = TimeSpan.FromSeconds(15);

    readonly Lock _gate = new();
    readonly HashSet<BudgetedCache> _kept = [];
    long _bytes;
    ITimer? _sweep;

    /// <summary>Objects take up to ten times the space of their serialized form, so this is less than a tenth of the memory.</summary>
    public static long DefaultBytes => GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / 128;

    public bool TryKeep(BudgetedCache cache, int bytes)
    {
        cache.IsInUse = true;
        if (bytes <= cache.ReservedBytes) return true;
        lock (_gate)
        {
            if (_bytes - cache.ReservedBytes + bytes > maxBytes)
            {
                Release(cache);
                return false;
            }

            _bytes += bytes - cache.ReservedBytes;
            cache.ReservedBytes = bytes;
            _kept.Add(cache);
            _sweep ??= StartSweeps();
            return true;
        }
    }

    ITimer StartSweeps()
    {
        // The timer must not keep the turn that happens to start it alive.
        using var flow = ExecutionContext.SuppressFlow();
        return time.CreateTimer(_ => Sweep(), null, SweepInterval, SweepInterval);
    }

    void Sweep()
    {
        lock (_gate)
        {
            foreach (var cache in _kept.ToArray())
            {
                if (cache.IsInUse) cache.IsInUse = false;
                else Release(cache);
            }

            if (_kept.Count > 0) return;
            _sweep?.Dispose();
            _sweep = null;
        }
    }

    void Release(BudgetedCache cache)
    {
        _bytes -= cache.ReservedBytes;
        _kept.Remove(cache);
        cache.ReservedBytes = 0;
        cache.Release();
    }
}
