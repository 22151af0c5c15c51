using System.Diagnostics.Metrics;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol.Backup;
using ActorCluster.Raft.Actors;

namespace ActorCluster;

/// <summary>Reports the age of the last restorable point. Every node does, so the age also grows while no node writes the backup.</summary>
sealed class BackupMonitor : IDisposable
{
    /// <summary>The number of missed points that raise the warning. With the default interval, a failover or a split misses at most one.</summary>
    const int MissedPoints = 6;

    readonly string _place;
    readonly KeyspaceState _state;
    readonly TimeProvider _time;
    readonly TimeSpan _tolerance;
    readonly long _started;
    readonly Meter _meter;
    long _lastWithoutError;

    public BackupMonitor(string node, string place, TimeSpan interval, KeyspaceState state, TimeProvider time)
    {
        (_place, _state, _time, _tolerance) = (place, state, time, MissedPoints * interval);
        _lastWithoutError = _started = time.GetTimestamp();
        _meter = new Meter(NodeWarnings.MeterName, null, [new("node", node)]);
        _meter.CreateObservableGauge(
            "actorcluster.backup.age", () => Status().AgeMs / 1000.0, "s", "Age of the last restorable point of the continuous backup");
    }

    public NodeCondition Condition => new("backup_behind", _ => Problem());

    public BackupStatus Status()
    {
        var status = new BackupStatus(_state.Backup ?? new()) { Place = _place };
        status.AgeMs = status.RestorableMs == 0
            ? (ulong)_time.GetElapsedTime(_started).TotalMilliseconds
            : (ulong)Math.Max(0, _time.GetUtcNow().ToUnixTimeMilliseconds() - (long)status.RestorableMs);
        return status;
    }

    public void Dispose() => _meter.Dispose();

    string? Problem()
    {
        var status = Status();
        if (status.Error.Length == 0) _lastWithoutError = _time.GetTimestamp();
        if (status.AgeMs <= _tolerance.TotalMilliseconds)
            return _time.GetElapsedTime(_lastWithoutError) > _tolerance ? $"the continuous backup to {_place} keeps failing: {status.Error}" : null;
        var cause = status.Error.Length > 0 ? status.Error : "the coordinator's leader has not reported; check that it runs and has BackupTo set";
        return $"the continuous backup to {_place} has had no restorable point for {status.AgeMs / 1000} s: {cause}";
    }
}
