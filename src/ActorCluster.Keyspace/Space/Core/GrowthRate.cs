namespace ActorCluster.Keyspace.Space;

/// <summary>
/// Estimates when a growing size reaches its limit, from a sample each minute of the last hour. The rate is the median over all intervals of half
/// that time, so that loading the data at a start, or the rise and fall between two snapshots, does not count as growth. Not thread-safe.
/// </summary>
sealed class GrowthRate
{
    const long SampleMs = 60_000;
    const int MinSamples = 6;
    const int MaxSamples = 60;

    readonly List<(long AtMs, long Bytes)> _samples = [];
    double _bytesPerSecond;

    /// <summary>Records the current size if a sample is due.</summary>
    public void Observe(long nowMs, long bytes)
    {
        if (_samples.Count > 0 && nowMs - _samples[^1].AtMs < SampleMs) return;
        if (_samples.Count == MaxSamples) _samples.RemoveAt(0);
        _samples.Add((nowMs, bytes));
        if (_samples.Count < MinSamples) return;
        var rates = _samples.Zip(_samples.Skip(_samples.Count / 2), (from, to) => (to.Bytes - from.Bytes) * 1000.0 / (to.AtMs - from.AtMs));
        var sorted = rates.Order().ToList();
        _bytesPerSecond = sorted[(sorted.Count - 1) / 2];
    }

    /// <summary>Returns the seconds until the free bytes are used, or null if the size is not growing or has been observed too briefly.</summary>
    public long? SecondsLeft(long freeBytes) => _bytesPerSecond > 0 ? (long)(Math.Max(0, freeBytes) / _bytesPerSecond) : null;
}
