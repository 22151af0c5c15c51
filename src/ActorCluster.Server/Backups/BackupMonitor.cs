using System.Diagnostics.Metrics;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Backup;
using ActorCluster.Raft;

namespace ActorCluster;

/// <summary>Reports the age of the newest verified point. Every node does, so the age also grows while no node writes the backup.</summary>
sealed class BackupMonitor : IDisposable
{
    /// <summary>The number of missed points that raise the warning. With the default interval, a failover or a split misses at most one.</summary>
    const int MissedPoints = 6;

    /// <summary>The number of failed checks in a row that raise the warning, because a share may show a new file late.</summary>
    const int FailedChecks = 2;

    static readonly TimeSpan ShortestSlowness = TimeSpan.FromMinutes(1);

    readonly string _place;
    readonly KeyspaceState _state;
    readonly TimeProvider _time;
    readonly TimeSpan _tolerance;
    readonly long _started;
    readonly Meter _meter;
    readonly Counter<long> _damaged;
    readonly TimeSpan _interval;
    long _lastWithoutError;
    long _lastInTime;
    int _failedChecks;
    volatile string? _unreachable;

    public BackupMonitor(string node, string place, TimeSpan interval, KeyspaceState state, TimeProvider time)
    {
        (_place, _state, _time, _tolerance) = (place, state, time, MissedPoints * interval);
        _interval = interval;
        _lastWithoutError = _lastInTime = _started = time.GetTimestamp();
        _meter = new Meter(NodeWarnings.MeterName, null, [new("node", node)]);
        _meter.CreateObservableGauge(
            "actorcluster.backup.age", () => Status().AgeMs / 1000.0, "s", "Age of the newest verified point of the continuous backup");
        _damaged = _meter.CreateCounter<long>("actorcluster.backup.damaged", "{file}", "Missing or corrupt files that the continuous backup found");
    }

    public NodeCondition[] Conditions =>
    [
        new("backup_behind", _ => Problem()),
        new("backup_slow", _ => Slowness()),
        new("backup_unreachable", _ => _unreachable is { } why ? $"this node cannot use the continuous backup in {_place}: {why}" : null),
        new("restore_required", _ => RequiredRestore()),
    ];

    /// <summary>Without a verified point, the age must not look recent after a restart, so damage counts from the archive's oldest point.</summary>
    public static ulong AgeMsOf(BackupStatus status, DateTimeOffset now, TimeSpan uptime)
    {
        var uptimeMs = (ulong)uptime.TotalMilliseconds;
        if (status.RestorableMs > 0) return Since(status.RestorableMs);
        return status is { IsDamaged: true, OldestMs: > 0 } ? Math.Max(uptimeMs, Since(status.OldestMs)) : uptimeMs;

        ulong Since(ulong timeMs) => (ulong)Math.Max(0, now.ToUnixTimeMilliseconds() - (long)timeMs);
    }

    public void CountDamage() => _damaged.Add(1);

    /// <summary>Takes the result of this node's own look at the location.</summary>
    public void NoteCheck(string? problem)
    {
        _failedChecks = problem is null ? 0 : _failedChecks + 1;
        _unreachable = _failedChecks >= FailedChecks ? problem : null;
    }

    public BackupStatus Status()
    {
        var status = new BackupStatus(_state.Backup ?? new()) { Place = _place };
        status.AgeMs = AgeMsOf(status, _time.GetUtcNow(), _time.GetElapsedTime(_started));
        return status;
    }

    public void Dispose() => _meter.Dispose();

    string? RequiredRestore()
    {
        if (_state.Members.Archive is not { IsClosed: true } archive || _state.Replicas.Any(replica => replica.HasRestoreBegun)) return null;

        var rejection = $"calls fail, because {RestoreSteps.Required(archive.LostCluster).Message}";
        if (archive.LostCluster.Length > 0) return rejection;

        // Every new cluster is closed for a moment.
        return _state.Backup is { Error: { Length: > 0 } cause } ? $"{rejection}: {cause}. 'actorctl backup start-empty' skips this check" : null;
    }

    string? Slowness()
    {
        var round = TimeSpan.FromMilliseconds(Status().RoundMs);
        if (round <= _interval) _lastInTime = _time.GetTimestamp();
        return _time.GetElapsedTime(_lastInTime) > _tolerance + ShortestSlowness
            ? $"the backup to {_place} cannot keep up: a round takes {(long)round.TotalMilliseconds} ms, which exceeds BackupInterval"
            : null;
    }

    string? Problem()
    {
        var status = Status();
        if (status.IsDamaged) return $"the newest point of the continuous backup to {_place} cannot be restored: {status.Error}";
        if (status.Error.Length == 0) _lastWithoutError = _time.GetTimestamp();
        if (status.AgeMs <= _tolerance.TotalMilliseconds)
            return _time.GetElapsedTime(_lastWithoutError) > _tolerance ? $"the continuous backup to {_place} keeps failing: {status.Error}" : null;
        var cause = status.Error.Length > 0 ? status.Error : "the coordinator's leader has not reported; check that it runs and has BackupTo set";
        var lack = status.RestorableMs == 0 ? "has no verified point" : $"has had no restorable point for {status.AgeMs / 1000} s";
        return $"the continuous backup to {_place} {lack}: {cause}";
    }
}
