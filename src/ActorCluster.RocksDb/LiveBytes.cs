namespace ActorCluster.DiskStore;

/// <summary>
/// Estimates the uncompressed size of a store's live rows. RocksDB learns what a change replaces only when it compacts. The
/// size of a replaced row costs a read, so after the first few changes only a sample is read. A rewrite of the files makes the estimate exact again.
/// </summary>
sealed class LiveBytes
{
    /// <summary>The size of the live rows below the recent ones, at the time when the recent layer began.</summary>
    long _base;
    long _replaced;
    long _recent;
    uint _writes;
    uint _removals;

    /// <summary>Gets the size of the live rows below the recent ones.</summary>
    public long Below => Math.Max(0, _base - _replaced);

    public long All => Below + _recent;

    /// <summary>Counts the first write of a key in the recent layer, and returns for how many writes it stands in the sample.</summary>
    public int SampleWrite() => WeightOf(++_writes);

    /// <summary>Like <see cref="SampleWrite"/>. Removals have their own sample, so that many small writes do not hide a few large removals.</summary>
    public int SampleRemoval() => WeightOf(++_removals);

    public void Replace(long bytes) => _replaced += bytes;

    public void ChangeRecent(long bytes) => _recent += bytes;

    /// <summary>Starts a new recent layer.</summary>
    public void Freeze() => (_base, _replaced, _recent, _writes, _removals) = (All, 0, 0, 0, 0);

    /// <summary>Sets the size of the rows that were live when the recent layer began.</summary>
    public void SetBase(long bytes) => _base = bytes;

    /// <remarks>Multiplying by the golden ratio keeps the sample from following the period of a workload.</remarks>
    static int WeightOf(uint number)
    {
        var weight = number switch { <= 32 => 1, <= 128 => 4, _ => 32 };
        return unchecked(number * 0x9E3779B9) <= uint.MaxValue / (uint)weight ? weight : 0;
    }
}
