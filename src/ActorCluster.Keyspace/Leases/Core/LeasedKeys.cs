using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Leases;

/// <summary>
/// Maps a partition's keys to their leases. Deterministic. Invariant: every key here is stored and is in the partition's hash range. The entry that
/// writes a key also records its lease, so some partition is always responsible for removing a leased key.
/// </summary>
sealed class LeasedKeys
{
    /// <summary>The approximate size of an entry, excluding the key and the lease ID.</summary>
    const int OverheadBytes = 128;

    readonly Dictionary<string, string> _leaseOf = new(StringComparer.Ordinal);
    readonly OrderedStore<LeasePair, bool, LeasePair> _pairs = new();
    LeasedView _latest;
    bool _hasChanged;

    public LeasedKeys() => _latest = new LeasedView(_pairs.Capture());

    /// <summary>Gets the estimated memory size, in bytes.</summary>
    public long Bytes { get; private set; }

    /// <summary>Gets the last view that <see cref="Capture"/> returned. Any thread may read it.</summary>
    public LeasedView Latest => Volatile.Read(ref _latest);

    /// <summary>Gets or sets the callback that receives each pair that is added or removed.</summary>
    internal Action<LeasePair>? Changed { get; set; }

    /// <summary>Returns a key's lease, or null if it has none.</summary>
    public string? LeaseOf(string key) => _leaseOf.Count > 0 && _leaseOf.TryGetValue(key, out var lease) ? lease : null;

    /// <summary>Returns the failure if the limit prevents attaching a key to a lease, or null.</summary>
    internal Failure? Full(string key) => _leaseOf.Count < LeaseRules.MaxKeysInPartition || _leaseOf.ContainsKey(key)
        ? null
        : Failures.NotExecuted(
            ErrorCode.Overloaded,
            $"the partition of key \"{key}\" has {_leaseOf.Count} keys with a lease; at most {LeaseRules.MaxKeysInPartition} are allowed");

    /// <summary>Attaches a key to a lease, detaching it from any other.</summary>
    internal void Bind(string key, string lease)
    {
        Free(key);
        _leaseOf.Add(key, lease);
        _pairs.Set(new LeasePair(lease, key), true, out _);
        Changed?.Invoke(new LeasePair(lease, key));
        Bytes += Cost(key, lease);
        _hasChanged = true;
    }

    /// <summary>Detaches a key from its lease.</summary>
    internal void Free(string key)
    {
        if (_leaseOf.Count == 0 || !_leaseOf.Remove(key, out var lease)) return;
        _pairs.Remove(new LeasePair(lease, key), out _);
        Changed?.Invoke(new LeasePair(lease, key));
        Bytes -= Cost(key, lease);
        _hasChanged = true;
    }

    /// <summary>Removes the keys that a split moved away.</summary>
    internal void Keep(HashRange range)
    {
        foreach (var (_, key) in Capture().All())
            if (!range.Contains(key)) Free(key);
    }

    /// <summary>Captures the current mapping. It costs nothing if nothing has changed.</summary>
    internal LeasedView Capture()
    {
        if (_hasChanged) Volatile.Write(ref _latest, new LeasedView(_pairs.Capture()));
        _hasChanged = false;
        return _latest;
    }

    static long Cost(string key, string lease) => OverheadBytes + (2L * (key.Length + lease.Length));
}
