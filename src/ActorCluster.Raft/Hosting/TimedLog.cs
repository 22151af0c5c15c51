using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft;

/// <summary>A node log decorator that measures the duration of syncs.</summary>
sealed class TimedLog(INodeLog log, TimeProvider time) : INodeLog
{
    /// <summary>The inverse weight of one sync in the moving average, which therefore reflects about the last sixteen syncs.</summary>
    const int Share = 16;

    /// <summary>The idle time after which earlier measurements are discarded as outdated.</summary>
    static readonly TimeSpan Memory = TimeSpan.FromMinutes(1);

    readonly Lock _gate = new();
    TimeSpan _mean;
    long _endedAt;
    long? _beganAt;

    /// <summary>
    /// Gets the moving average of recent sync durations. A sync in progress contributes its elapsed time, so a hung disk is also detected. This
    /// property is thread-safe.
    /// </summary>
    public TimeSpan SyncTime
    {
        get
        {
            lock (_gate) return _beganAt is { } began ? With(time.GetElapsedTime(began)) : Recent();
        }
    }

    public void Sync()
    {
        var began = time.GetTimestamp();
        lock (_gate) (_mean, _beganAt) = (Recent(), began);
        log.Sync();
        lock (_gate)
        {
            _endedAt = time.GetTimestamp();
            (_mean, _beganAt) = (With(time.GetElapsedTime(began, _endedAt)), null);
        }
    }

    public IReadOnlyList<RecoveredGroup> Recovered => log.Recovered;

    public bool IsShortOfSpace => log.IsShortOfSpace;

    public bool IsNearlyOutOfSpace => log.IsNearlyOutOfSpace;

    public long SizeBytes => log.SizeBytes;

    public void Append(IReadOnlyList<LogWrite> batch) => log.Append(batch);

    public void Seal() => log.Seal();

    public void Reserve() => log.Reserve();

    public IReadOnlyList<GroupId> TakeLaggards() => log.TakeLaggards();

    public bool TryPurge(IReadOnlySet<GroupId> current) => log.TryPurge(current);

    public void Dispose() => log.Dispose();

    TimeSpan With(TimeSpan sync) => _mean + ((sync - _mean) / Share);

    TimeSpan Recent() => time.GetElapsedTime(_endedAt) > Memory ? TimeSpan.Zero : _mean;
}
