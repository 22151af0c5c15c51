namespace ActorCluster.Keyspace.Leases;

/// <summary>A key with its lease. Ordered by the lease, then by the key.</summary>
readonly record struct LeasePair(string Lease, string Key) : IKeyOrder<LeasePair>
{
    public static int Compare(LeasePair a, LeasePair b) => string.CompareOrdinal(a.Lease, b.Lease) is not 0 and var order
        ? order
        : string.CompareOrdinal(a.Key, b.Key);

    /// <summary>Returns a pair that sorts after all pairs of a lease and before those of the next lease.</summary>
    public static LeasePair Behind(string lease) => new(lease + '\0', "");
}

/// <summary>A point-in-time view of the leased keys in one partition. Safe to read on any thread.</summary>
sealed class LeasedView
{
    readonly OrderedStore<LeasePair, bool, LeasePair>.View _pairs;

    internal LeasedView(OrderedStore<LeasePair, bool, LeasePair>.View pairs) => _pairs = pairs;

    public bool IsEmpty => _pairs.Count == 0;

    /// <summary>Returns the distinct leases that have keys in this partition, without reading all their keys.</summary>
    public IEnumerable<string> Leases()
    {
        for (var lease = First(new LeasePair("", "")); lease is not null; lease = First(LeasePair.Behind(lease))) yield return lease;
    }

    /// <summary>Returns a lease's keys in ascending order.</summary>
    public IEnumerable<string> KeysOf(string lease) => KeysOf(lease, new KeyRange("", null), backwards: false);

    /// <summary>Returns a lease's keys, starting at one end of a range. The sequence does not stop at the other end.</summary>
    internal IEnumerable<string> KeysOf(string lease, in KeyRange range, bool backwards)
    {
        var pairs = !backwards
            ? _pairs.From(new LeasePair(lease, range.Low))
            : _pairs.Below(range.High is { } high ? new LeasePair(lease, high) : LeasePair.Behind(lease));
        return pairs.TakeWhile(pair => pair.Key.Lease == lease).Select(pair => pair.Key.Key);
    }

    internal bool Contains(LeasePair pair) => _pairs.TryGet(pair, out _);

    internal IEnumerable<LeasePair> All() => _pairs.Entries().Select(pair => pair.Key);

    string? First(LeasePair from) => _pairs.From(from).FirstOrDefault().Key.Lease;
}
