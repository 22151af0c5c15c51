namespace ActorCluster.Grains.Features.Applications;

/// <summary>Measures a recurring operation, one at a time. One that has not ended counts with its age. This class is thread-safe.</summary>
sealed class LatencyProbe
{
    readonly Lock _gate = new();
    long? _beganMs;
    long? _lastMs;

    /// <summary>Returns false if an earlier operation is still being measured.</summary>
    public bool TryBegin(long nowMs)
    {
        lock (_gate)
        {
            if (_beganMs is not null) return false;
            _beganMs = nowMs;
            return true;
        }
    }

    public void End(long nowMs)
    {
        lock (_gate) (_lastMs, _beganMs) = (nowMs - _beganMs, null);
    }

    /// <summary>Returns the latest duration, or null before the first operation has ended.</summary>
    public long? DurationMs(long nowMs)
    {
        lock (_gate) return _lastMs is { } lastMs ? Math.Max(lastMs, nowMs - _beganMs ?? 0) : null;
    }
}
