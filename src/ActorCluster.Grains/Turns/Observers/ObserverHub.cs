using ActorCluster.Calls.Observers;
using ActorCluster.Links;
using ActorCluster.Observers;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Holds the notifications of this node's grains until their processes poll for them, and detects the processes that have stopped polling. It has
/// no timer while it has no queue. It counts silence in its own timer ticks, so a stalled node declares no process gone. This class is thread-safe.
/// </summary>
/// <param name="local">The observers of this node, which need no poll.</param>
sealed class ObserverHub(ObserverRegistry local)
{
    static readonly TimeSpan DrainPause = TimeSpan.FromMilliseconds(10);

    readonly Lock _gate = new();
    readonly NotificationBudget _budget = new();
    readonly Dictionary<UInt128, ProcessQueue> _queues = [];
    readonly RecentSet<UInt128> _gone = new(ObserverLimits.Remembered);
    readonly RecentSet<ObserverId> _deleted = new(ObserverLimits.Remembered);
    ITimer? _timer;
    ulong _revivals;
    bool _hasRelayed;
    bool _isStopped;

    /// <summary>The last queue ID. It starts at a random value, so that the IDs differ after a restart.</summary>
    ulong _lastQueue = (ulong)local.Process >> 1;

    static ObserverHub() => ObserverMethod.TryRecord = ObserverTurns.TryRecord;

    public ObserverRegistry Local => local;

    /// <summary>Gets or sets what replaces the queues on an application node. Set it before any grain runs.</summary>
    public INotificationRelay? Relay { get; set; }

    /// <summary>Gets how often a process that was gone has polled again.</summary>
    public ulong Revivals => Volatile.Read(ref _revivals);

    /// <summary>Gets the size of the notifications that have not been acknowledged.</summary>
    public long QueuedBytes
    {
        get
        {
            lock (_gate) return _budget.Bytes;
        }
    }

    public void Serve(LinkHandlers handlers) =>
        handlers.Answer(LinkMessage.ContentOneofCase.ObserverPoll, (_, request) => PollAsync(request.ObserverPoll), forClients: true);

    public bool IsGone(ObserverId observer)
    {
        if (observer.Process == local.Process) return !local.Contains(observer.Number);
        if (Relay is { } relay) return relay.IsGone(observer);
        lock (_gate) return _gone.Contains(observer.Process) || _deleted.Contains(observer);
    }

    /// <summary>Queues a notification. An unknown process gets a queue too, because its first poll may still be in flight.</summary>
    /// <remarks>If the turn is not known to have committed, the observer learns only that it may have missed something.</remarks>
    public void Send(UInt128 process, ObserverNotification notification, bool isCommitted = true)
    {
        if (isCommitted)
        {
            ObserverLog.CountSent(notification.Kind);
        }
        else
        {
            local.Log.Dropped(DropReason.Unconfirmed, 1);
            notification = new ObserverNotification { Observer = notification.Observer, Kind = notification.Kind };
        }

        if (process != local.Process && Relay is { } relay) relay.Send(process, notification);
        else Deliver(process, notification);
    }

    /// <summary>Queues the notifications of an application node, and reports those whose receivers are gone.</summary>
    public ApplicationReply Accept(RelayedNotifications relayed)
    {
        if (relayed.FollowsGap) ReportGap();
        var reply = new ApplicationReply { Revivals = Revivals };
        foreach (var (position, item) in relayed.Notifications.Index())
        {
            var observer = new ObserverId(new UInt128(item.ProcessHigh, item.ProcessLow), item.Notification.Observer);
            lock (_gate)
            {
                _hasRelayed = true;
                if (_gone.Contains(observer.Process)) reply.GoneProcesses.Add((uint)position);
                else if (_deleted.Contains(observer)) reply.GoneObservers.Add((uint)position);
            }

            if (!Deliver(observer.Process, item.Notification)) reply.GoneObservers.Add((uint)position);
        }

        return reply;
    }

    /// <summary>Notifies all processes that they may have missed notifications, because an application node has lost some.</summary>
    public void ReportGap()
    {
        local.ReportGap();
        lock (_gate)
        {
            foreach (var queue in _queues.Values) local.Log.Dropped(DropReason.Overflow, queue.MarkGap());
        }
    }

    public async ValueTask<LinkMessage> PollAsync(ObserverPoll poll)
    {
        if (poll.Secret.Length != ObserverLimits.SecretBytes)
            return Reject(ErrorCode.InvalidArgument, $"secret has {poll.Secret.Length} bytes; expected {ObserverLimits.SecretBytes}");
        if (poll.Deleted.Count > ObserverLimits.BatchCount)
            return Reject(ErrorCode.InvalidArgument, $"deleted has {poll.Deleted.Count} observers; the limit is {ObserverLimits.BatchCount}");
        var process = ObserverId.ProcessOf(poll.Secret.Span);
        ProcessQueue? queue;
        Task ready;
        lock (_gate)
        {
            if (_isStopped) return Reject(ErrorCode.NodeStopping, "the node is stopping");
            if ((queue = QueueOf(process)) is null)
                return Reject(ErrorCode.Overloaded, $"the limit of {ObserverLimits.Processes} processes with observers is reached; retry later");
            foreach (var number in poll.Deleted) _deleted.Add(new ObserverId(process, number));
            ready = queue.Accept(poll);
            if (poll.Close) Discard(process, DropReason.Gone);
        }

        await ready.ConfigureAwait(false);
        lock (_gate) return new LinkMessage { ObserverBatch = queue.BatchFor(poll) };
    }

    /// <summary>Gives the processes a moment to fetch the last notifications, and then ends all polls.</summary>
    public async Task StopAsync()
    {
        for (var waited = TimeSpan.Zero; waited < ObserverLimits.Shutdown && QueuedBytes > 0; waited += DrainPause)
            await Task.Delay(DrainPause, local.Time).ConfigureAwait(false);
        lock (_gate)
        {
            _isStopped = true;
            foreach (var process in _queues.Keys) Discard(process, DropReason.Shutdown);
        }
    }

    /// <returns>Whether the observer exists, or belongs to another process.</returns>
    bool Deliver(UInt128 process, ObserverNotification notification)
    {
        if (process == local.Process) return local.Deliver(notification);
        if (Enqueue(process, notification) is (var reason, > 0 and var count)) local.Log.Dropped(reason, count);
        return true;
    }

    (DropReason Reason, int Dropped) Enqueue(UInt128 process, ObserverNotification notification)
    {
        lock (_gate)
        {
            if (_isStopped) return (DropReason.Shutdown, 1);
            if (IsGone(new ObserverId(process, notification.Observer))) return (DropReason.Gone, 1);
            if (QueueOf(process) is not { } queue) return (DropReason.Overflow, 1);
            queue.Wake();
            return (DropReason.Overflow, queue.Notifications.Enqueue(notification));
        }
    }

    /// <returns>The queue, or null if the node cannot have another one.</returns>
    ProcessQueue? QueueOf(UInt128 process)
    {
        if (_queues.TryGetValue(process, out var queue) || _queues.Count >= ObserverLimits.Processes) return queue;
        using (ExecutionContext.SuppressFlow()) _timer ??= local.Time.CreateTimer(_ => Tick(), null, ObserverLimits.Tick, ObserverLimits.Tick);
        queue = _queues[process] = new ProcessQueue(++_lastQueue, _budget, local.Schedule) { WasGone = _gone.Remove(process) };
        if (!queue.WasGone) return queue;
        _revivals++;

        // Until its next heartbeat, an application node still removes the subscriptions that the process renews after the first gap.
        if (_hasRelayed) queue.TicksUntilGap = 2;
        return queue;
    }

    void Tick()
    {
        lock (_gate)
        {
            foreach (var (process, queue) in _queues)
            {
                if (queue.TicksUntilGap > 0 && --queue.TicksUntilGap == 0) local.Log.Dropped(DropReason.Overflow, queue.MarkGap());
                if (++queue.SilentTicks > ObserverLimits.SilentTicks) Discard(process, DropReason.Gone);
                else queue.Wake();
            }
        }
    }

    void Discard(UInt128 process, DropReason reason)
    {
        _queues.Remove(process, out var queue);
        // The process outlives a stopping node, whose last turns must not remove its subscriptions.
        if (!_isStopped) _gone.Add(process);
        local.Log.Dropped(reason, queue!.Notifications.TrimTo(0));
        queue.Wake();
        if (_queues.Count == 0) Interlocked.Exchange(ref _timer, null)?.Dispose();
    }

    static LinkMessage Reject(ErrorCode code, string message) => new() { Failure = Failures.NotExecuted(code, message) };
}
