using ActorCluster.Admin;
using ActorCluster.Keyspace;
using ActorCluster.Membership;
using ActorCluster.Membership.Actors;
using ActorCluster.Protocol.Membership;
using Microsoft.Extensions.Logging;

namespace ActorCluster;

/// <summary>
/// Manages a node's graceful departure, whether temporary or permanent (guarantee G7). The node first transfers its leaderships while everything
/// still runs. Other nodes then execute incoming requests, and callers notice only a brief delay.
/// </summary>
/// <param name="options">The timeouts of the steps, and the stop behavior.</param>
/// <param name="member">The node's membership.</param>
/// <param name="state">The node's view of the partitions.</param>
/// <param name="failed">Faults when the node has failed.</param>
/// <param name="time">The node's time provider.</param>
/// <param name="logger">Logs what the node is waiting for.</param>
sealed partial class NodeDeparture(
    ActorClusterOptions options, MembershipHost member, KeyspaceState state, Task failed, TimeProvider time, ILogger logger)
{
    readonly ILogger _logger = logger;
    int _preparing;
    long _beganAt;
    volatile bool _leaves;

    /// <summary>Gets a value that indicates whether the node is preparing to stop. It serves requests until it stops.</summary>
    public bool IsPreparing => Volatile.Read(ref _preparing) != 0;

    /// <summary>
    /// Gets the time that remains for the stop, so that the total stays within <see cref="ActorClusterOptions.LongestStop"/>. The preparation leaves
    /// at least a quarter of the shutdown timeout, and that minimum also applies if the caller delayed the stop further.
    /// </summary>
    public TimeSpan Left
    {
        get
        {
            if (!IsPreparing) return options.ShutdownTimeout;
            var left = options.LongestStop - time.GetElapsedTime(Volatile.Read(ref _beganAt));
            return TimeSpan.FromTicks(Math.Clamp(left.Ticks, options.ShutdownTimeout.Ticks / 4, options.ShutdownTimeout.Ticks));
        }
    }

    /// <summary>Leaves the cluster if so configured, transfers the leaderships, lets running work finish, and gives load balancers time.</summary>
    public async Task PrepareAsync(CancellationToken ct)
    {
        if (!TryBegin() || failed.IsCompleted) return; // a failed node can only stop
        var delay = Task.Delay(options.StopDelay, time, ct);
        state.Handovers.BeginStop(options.ShutdownTimeout, time);
        LogPrepares(options.Name, options.OnStop);
        var isMember = member.Membership.Joined.IsCompletedSuccessfully;
        if (isMember && options.OnStop == StopMeaning.Leave && !member.Membership.Left.IsCompleted) await LeaveAsync(ct).ConfigureAwait(false);
        else if (isMember) await WaitForOthersAsync(ct).ConfigureAwait(false);
        await HandOverAsync(ct).ConfigureAwait(false);
        await WithinStepAsync(state.Handovers.FinishRunningAsync(time), ct).ConfigureAwait(false);
        await delay.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Transfers the node's leaderships if the stop was not prepared, and waits for the handlers that still run here.</summary>
    public async Task FinishAsync()
    {
        state.Handovers.BeginStop(failed.IsCompleted ? TimeSpan.Zero : options.ShutdownTimeout / 4, time);
        if (TryBegin()) await HandOverAsync(CancellationToken.None).ConfigureAwait(false);
        if (failed.IsCompleted) return;
        await state.Handovers.ShutAsync(time).WaitAsync(options.ShutdownTimeout / 4, time).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    /// <summary>Transfers leaderships away while this member is Leaving or Removed. Called on every change of the member table.</summary>
    public void Follow(MembershipSnapshot members)
    {
        var leaves = members.Find(members.Self) is { CommittedState: MemberState.Leaving or MemberState.Removed };
        if (leaves == _leaves) return;
        _leaves = leaves;
        if (leaves) _ = ResignAsync();
        else if (!IsPreparing) member.Raft!.Return();
    }

    bool TryBegin()
    {
        if (IsPreparing) return false;
        Volatile.Write(ref _beganAt, time.GetTimestamp());
        return Interlocked.Exchange(ref _preparing, 1) == 0;
    }

    Task HandOverAsync(CancellationToken ct) => WithinStepAsync(ResignAsync(), ct);

    /// <summary>Waits for the time of the running work and a quarter of the shutdown timeout, which leaves time for the later steps.</summary>
    async Task WithinStepAsync(Task step, CancellationToken ct)
    {
        Task stepOrFailure = Task.WhenAny(step, failed);
        var longest = state.Handovers.StopTimeLeft + (options.ShutdownTimeout / 4);
        await stepOrFailure.WaitAsync(longest, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    Task ResignAsync() => member.Raft is { } raft
        ? state.Handovers.ResignAsync(raft, [.. state.Led.Select(led => led.Partition)], time, () => _leaves || IsPreparing)
        : Task.CompletedTask;

    /// <summary>
    /// Waits while other nodes copy this node's replicas. During a rolling replacement, the cluster may have no other complete copy.
    /// </summary>
    async Task WaitForOthersAsync(CancellationToken ct)
    {
        var membership = member.Membership;
        if (Need() is not { } reason) return;
        LogWaits(options.Name, reason, options.ShutdownTimeout);
        var done = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        void Look(MembershipSnapshot members)
        {
            if (Need() is null) done.TrySetResult();
        }

        membership.Changed += Look;
        Look(membership.Current);
        await Task.WhenAny(done.Task, failed, Task.Delay(options.ShutdownTimeout, time, ct)).ConfigureAwait(false);
        membership.Changed -= Look;
        if (Need() is { } still) LogNeeded(options.Name, still);

        string? Need() => PartitionCopies.NeededFor(membership.Uid, membership.Current, state.Map);
    }

    async Task LeaveAsync(CancellationToken ct)
    {
        using var patience = new CancellationTokenSource(options.LeaveTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(patience.Token, ct);
        try
        {
            var leave = member.Membership.LeaveForStopAsync(either.Token);
            if (await Task.WhenAny(leave, failed).ConfigureAwait(false) != leave) await either.CancelAsync().ConfigureAwait(false);
            await leave.ConfigureAwait(false);
        }
        catch (Exception e) when (e is MembershipException or OperationCanceledException or IOException)
        {
            LogStopsAsMember(e, options.Name); // its replicas remain on its disk
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "{Name} is about to stop ({OnStop}): it is transferring its leaderships and serves requests until it stops")]
    partial void LogPrepares(string name, StopMeaning onStop);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Name} waits up to {Longest} before it stops: {Reason}")]
    partial void LogWaits(string name, string reason, TimeSpan longest);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} is stopping although {Reason}; they need this node or its disk to return")]
    partial void LogNeeded(string name, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "{Name} could not leave the cluster in time; it is stopping and remains a member")]
    partial void LogStopsAsMember(Exception error, string name);
}
