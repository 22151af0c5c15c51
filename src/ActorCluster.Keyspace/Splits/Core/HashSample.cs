using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Splitting;

/// <summary>
/// A uniform sample of the hashes of a partition's requests in the last ten seconds, or longer if there were few. Safe to use on any thread.
/// </summary>
sealed class HashSample
{
    const int Most = 512;
    const int MostASecond = 50;

    readonly ulong[] _hashes = new ulong[Most];
    long _asked;
    long _askedBefore;
    long _kept;
    long _every = 1;

    public void Add(ulong hash)
    {
        if (IsNext()) Keep(hash);
    }

    public void Add(string key)
    {
        if (IsNext()) Keep(StableHash.Of(key));
    }

    /// <summary>Adjusts the sampling rate: the more requests, the smaller the share that is kept. Call it once per second.</summary>
    public void Pace()
    {
        var asked = Volatile.Read(ref _asked);
        Volatile.Write(ref _every, Math.Max(1, (asked - _askedBefore) / MostASecond));
        _askedBefore = asked;
    }

    /// <summary>Returns the sampled hashes in no particular order.</summary>
    public ulong[] Take() => _hashes[..(int)Math.Min(Most, Volatile.Read(ref _kept))];

    /// <summary>Decides pseudo-randomly whether to sample a request. Taking every nth one could see only one of two alternating keys.</summary>
    bool IsNext()
    {
        var number = (ulong)Interlocked.Increment(ref _asked);
        var every = (ulong)Volatile.Read(ref _every);
        return every == 1 || ((number * 0x9E3779B97F4A7C15) >> 32) % every == 0;
    }

    void Keep(ulong hash) => Volatile.Write(ref _hashes[(Interlocked.Increment(ref _kept) - 1) % Most], hash);
}
