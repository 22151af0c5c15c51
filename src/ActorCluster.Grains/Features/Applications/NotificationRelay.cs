using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Turns;
using ActorCluster.Membership;
using ActorCluster.Observers;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Applications;

/// <summary>
/// Passes the notifications of an application node to one storage node, which the receiving processes poll. It sends one batch at a time, so that
/// their order holds. It never resends a batch that may have arrived, and reports a gap instead. This class is thread-safe.
/// </summary>
sealed class NotificationRelay(NodeContext node, ObserverLog log) : INotificationRelay
{
    static readonly TimeSpan RetryPause = TimeSpan.FromMilliseconds(250);

    readonly Lock _gate = new();
    readonly Queue<RelayedNotification> _queue = new();
    readonly RecentSet<ObserverId> _deleted = new(ObserverLimits.Remembered);

    /// <summary>The processes that <see cref="_storage"/> has reported as gone since its last revival of one.</summary>
    RecentSet<UInt128> _gone = new(ObserverLimits.Remembered);
    string? _storage;
    ulong _revivals;
    long _bytes;
    bool _hasGap;
    volatile bool _isSending;

    /// <summary>Gets whether a storage node has everything.</summary>
    public bool IsEmpty => !_isSending;

    public bool IsGone(ObserverId observer)
    {
        lock (_gate) return _gone.Contains(observer.Process) || _deleted.Contains(observer);
    }

    public void Send(UInt128 process, ObserverNotification notification)
    {
        var item = new RelayedNotification { ProcessHigh = (ulong)(process >> 64), ProcessLow = (ulong)process, Notification = notification };
        var dropped = 0;
        bool starts;
        lock (_gate)
        {
            _queue.Enqueue(item);
            for (_bytes += NotificationQueue.SizeOf(notification); _bytes > ObserverLimits.TotalBytes; dropped++) Dequeue();
            _hasGap |= dropped > 0;
            (starts, _isSending) = (!_isSending, true);
        }

        if (dropped > 0) log.Dropped(DropReason.Overflow, dropped);

        // The other notifications of the same turn join the batch.
        if (starts) node.Scheduler.Schedule(() => _ = SendAllAsync());
    }

    /// <summary>Keeps the storage node while it is attached, and otherwise chooses another.</summary>
    public void Update(MembershipSnapshot members)
    {
        lock (_gate)
        {
            if (_storage is not null && members.IsSendable(_storage)) return;
            _storage = BuildCatalog.Rank(members.Members.Values.Where(member => member.IsActive), node.State.Address).FirstOrDefault()?.Address;
            ForgetGone(revivals: 0);
        }
    }

    /// <summary>Forgets the gone processes if one of them may have come back. The next notifications find the others again.</summary>
    public void Apply(string storage, ApplicationReply reply)
    {
        lock (_gate)
        {
            if (storage == _storage && reply.Revivals > _revivals) ForgetGone(reply.Revivals);
        }
    }

    static ObserverId IdOf(RelayedNotification item) => new(new UInt128(item.ProcessHigh, item.ProcessLow), item.Notification.Observer);

    void ForgetGone(ulong revivals) => (_gone, _revivals) = (new(ObserverLimits.Remembered), revivals);

    RelayedNotification Dequeue()
    {
        var item = _queue.Dequeue();
        _bytes -= NotificationQueue.SizeOf(item.Notification);
        return item;
    }

    async Task SendAllAsync()
    {
        while (NextBatch() is { } batch)
        {
            while (!node.Links.IsClosed && !await TrySendAsync(batch).ConfigureAwait(false))
                await Task.Delay(RetryPause, node.Time).ConfigureAwait(false);
        }
    }

    RelayedNotifications? NextBatch()
    {
        lock (_gate)
        {
            _isSending = _queue.Count > 0 || _hasGap;
            if (!_isSending) return null;
            var batch = new RelayedNotifications { FollowsGap = _hasGap };
            _hasGap = false;
            for (var rest = _bytes - ObserverLimits.BatchBytes; _queue.Count > 0 && _bytes > rest;) batch.Notifications.Add(Dequeue());
            return batch;
        }
    }

    /// <returns>Whether the batch is done with, because it has arrived, may have arrived, or will never be accepted.</returns>
    async Task<bool> TrySendAsync(RelayedNotifications batch)
    {
        if (Volatile.Read(ref _storage) is not { } storage) return false;
        var request = new ApplicationRequest { Relay = batch };
        var reply = await StorageLink.AskAsync(node.Links, storage, request, node.Options.RequestTimeout).ConfigureAwait(false);
        if (reply.Failure is { Outcome: OutcomeKind.NotExecuted, Code: not (ErrorCode.InvalidArgument or ErrorCode.ValueTooLarge) }) return false;
        if (reply.Failure is not null) log.Dropped(DropReason.Unconfirmed, batch.Notifications.Count);
        lock (_gate)
        {
            _hasGap |= reply.Failure is not null;
            Apply(storage, reply);
            foreach (var position in reply.GoneObservers) _deleted.Add(IdOf(batch.Notifications[(int)position]));
            if (storage != _storage || reply.Revivals < _revivals) return true;
            foreach (var position in reply.GoneProcesses) _gone.Add(IdOf(batch.Notifications[(int)position]).Process);
        }

        return true;
    }
}
