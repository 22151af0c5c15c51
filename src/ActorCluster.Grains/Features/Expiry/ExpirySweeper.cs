using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Grains.Features.Expiry;

/// <summary>
/// Periodically applies <see cref="ExpiryRules"/> to the partitions that this node leads, with one log entry in flight. It has no timer while no kind
/// has a time to live.
/// </summary>
sealed partial class ExpirySweeper : IAsyncDisposable
{
    const ulong SweepsPerTimeToLive = 10;
    const ulong MaxPeriodMs = 6 * 3_600_000;

    /// <summary>The longest wait before a newly led partition is swept, or a failed sweep is retried.</summary>
    const long MaxPauseMs = 60_000;

    readonly NodeContext _node;
    readonly KindHosts _hosts;
    readonly ActivationControl _activations;
    readonly ILogger _logger = Proto.Log.CreateLogger("ActorCluster.Grains");
    readonly CancellationTokenSource _stop = new();
    readonly Task _running;
    volatile TaskCompletionSource? _changed;

    /// <summary>When the last complete sweep began, for the partitions that this node leads.</summary>
    Dictionary<(uint Partition, string Kind), long> _sweptMs = [];

    public ExpirySweeper(NodeContext node, KindHosts hosts, ActivationControl activations)
    {
        (_node, _hosts, _activations) = (node, hosts, activations);
        hosts.Changed += () => _changed?.TrySetResult();
        _running = RunAsync();
    }

    /// <summary>
    /// Returns the time to live on which all builds with a kind agree, which is the longest one. It is 0 if a build has none or is not known yet. So
    /// a canary never deletes more, and the first node with a longer setting protects the grains of all partitions.
    /// </summary>
    public static ulong TimeToLiveMs(KindHosts hosts, string kind)
    {
        if (hosts.Catalog is not { Members.Count: > 0, Pending.Count: 0 }) return 0;
        var settings = SettingsOf(hosts, kind).DefaultIfEmpty().ToList();
        return settings.Contains(0) ? 0 : settings.Max();
    }

    public async ValueTask DisposeAsync()
    {
        await _stop.CancelAsync();
        await _running;
    }

    /// <summary>Built-in kinds are not advertised, so only this node's setting is known for them.</summary>
    static IEnumerable<ulong> SettingsOf(KindHosts hosts, string kind) => hosts.ManifestsOf(kind).Select(other => other.TimeToLiveMs)
        .Concat(hosts.HasCode(kind) ? [hosts.OptionsOf(kind).TimeToLiveMs] : []);

    static long PeriodMs(ulong timeToLiveMs) => (long)Math.Min(timeToLiveMs / SweepsPerTimeToLive, MaxPeriodMs);

    async Task RunAsync()
    {
        while (!_stop.IsCancellationRequested)
        {
            _changed = new TaskCompletionSource(_node.Scheduler.Continuations);
            var shortest = _hosts.Names.SelectMany(kind => SettingsOf(_hosts, kind)).Where(ms => ms > 0).DefaultIfEmpty().Min();
            var pause = TimeSpan.FromMilliseconds(shortest == 0 ? Timeout.Infinite : Math.Min(PeriodMs(shortest), MaxPauseMs));
            await _changed.Task.WaitAsync(pause, _node.Time, _stop.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            try
            {
                await SweepDueAsync();
            }
            catch (Exception e)
            {
                LogFailed(e);
            }
        }
    }

    async Task SweepDueAsync()
    {
        var swept = new Dictionary<(uint, string), long>();
        foreach (var kind in _hosts.Names)
        {
            if (TimeToLiveMs(_hosts, kind) is not (> 0 and var timeToLive)) continue;
            foreach (var replica in _node.State.Led.Select(led => _node.State.Replica(led.Partition.Group)).OfType<PartitionReplica>())
            {
                var (key, now) = ((replica.Partition.Id, kind), _node.NowMs);
                if (_sweptMs.TryGetValue(key, out var last) && now - last < PeriodMs(timeToLive)) swept[key] = last;
                else if (await SweepAsync(replica, kind) is { } failure) LogInterrupted(kind, replica.Partition.Id, failure.Message);
                else swept[key] = now;
            }
        }

        _sweptMs = swept;
    }

    async Task<Failure?> SweepAsync(PartitionReplica replica, string kind)
    {
        // Each step reads the setting again, so that a deployment also stops a sweep that is in progress.
        for (byte[]? from = null; !_stop.IsCancellationRequested && TimeToLiveMs(_hosts, kind) is > 0 and var timeToLive;)
        {
            var timeout = _node.Deadlines.After(_node.Options.RequestTimeout);
            using var deadline = CancellationTokenSource.CreateLinkedTokenSource(_stop.Token, timeout);
            var agreedMs = _node.State.Clock is { } clock ? await clock.NowMsAsync(CancellationToken.None) : replica.NowMs;
            if (agreedMs is not { } nowMs) return Failures.NotExecuted(ErrorCode.NoQuorum, "no majority of the clocks agrees");
            (from, var failure) = await StepAsync(replica, kind, from, Math.Max(nowMs, timeToLive) - timeToLive, deadline.Token);
            if (failure is not null || from is null) return failure;
        }

        return null;
    }

    async Task<(byte[]? Next, Failure? Failure)> StepAsync(
        PartitionReplica replica, string kind, byte[]? from, ulong idleBeforeMs, CancellationToken deadline)
    {
        var (captured, unread) = await replica.ReadAsync(m => m.Part<GrainStatePart>().CaptureRows(), deadline);
        if (unread is not null) return (null, unread);
        using var rows = captured!;
        await _node.Scheduler.YieldAsync(); // The read may have completed on the replica's thread.
        var (command, next) = ExpiryRules.Scan(rows, kind, from, idleBeforeMs, replica.TimeMs);
        var inactive = command.Idle.Count == 0 ? null : await _activations.FindInactiveAsync(kind, [.. command.Idle], deadline);
        command.Idle.Clear();
        command.Idle.Add(inactive ?? []);
        if (ExpiryRules.CountOf(command) == 0) return (next, null);

        var (deleted, failure) = await IdleMarks.CommitAsync(replica, kind, command, deadline);
        if (deleted > 0) GrainMetrics.Expired.Add(deleted, new KeyValuePair<string, object?>("kind", kind));
        return (next, failure);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The search for expired grains of kind '{Kind}' in partition {Partition} ended early: {Reason}")]
    partial void LogInterrupted(string kind, uint partition, string reason);

    [LoggerMessage(Level = LogLevel.Error, Message = "The search for expired grains failed and will be retried")]
    partial void LogFailed(Exception exception);
}
