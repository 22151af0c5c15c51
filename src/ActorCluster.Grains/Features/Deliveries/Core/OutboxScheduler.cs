using ActorCluster.Grains.Model;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Grains.Features.Deliveries;

/// <summary>Decides when a line may send its next request: within the windows of its channel, its receiver and the whole partition.</summary>
/// <param name="limits">The windows and pauses.</param>
sealed class OutboxScheduler(DeliveryLimits limits)
{
    readonly Dictionary<(uint Channel, uint To), OutboxChannel> _channels = [];
    readonly ReceiverWindows _receivers = new();
    readonly PriorityQueue<Action, long> _later = new();

    /// <summary>The channels that may have work. Each is in the queue at most once.</summary>
    readonly Queue<OutboxChannel> _runnable = new();
    int _inFlight;

    /// <summary>Gets the time at which a pause ends, or null.</summary>
    public long? WakeAtMs => _later.TryPeek(out _, out var at) ? at : null;

    /// <summary>Gets or sets the maximum size of the messages in one request.</summary>
    public long BatchBytes { get; set; }

    public OutboxChannel this[uint channel, uint partition] => _channels[(channel, partition)];

    /// <summary>Returns the channel of a message, and creates it for its first message.</summary>
    public OutboxChannel ChannelOf(PendingMessage message)
    {
        var id = (message.Channel, message.Message.Partition);
        if (!_channels.TryGetValue(id, out var channel)) _channels.Add(id, channel = new OutboxChannel(message));
        return channel;
    }

    /// <summary>Queues the next request of a line.</summary>
    public void Schedule(OutboxLine line)
    {
        var (channel, sequence) = (ChannelOf(line.Current), line.Current.Sequence);
        if (!channel.IsInWindow(sequence)) channel.Beyond.Enqueue(line, sequence);
        else if (_receivers.TryAcquire(line)) MarkRunnable(channel, line);
    }

    /// <summary>Queues the next request of a line at a later time.</summary>
    public void Schedule(OutboxLine line, long atMs) => _later.Enqueue(() => Schedule(line), atMs);

    /// <summary>Returns the requests to send now.</summary>
    public IReadOnlyList<OutboxCommand> Next(long nowMs)
    {
        while (_later.TryPeek(out var again, out var at) && at <= nowMs)
        {
            _later.Dequeue();
            again();
        }

        var orders = new List<OutboxCommand>();
        for (var left = _runnable.Count; left > 0 && _inFlight < limits.MaxDeliveriesInFlight; left--)
        {
            var channel = _runnable.Dequeue();
            channel.IsScheduled = false;
            if (channel.SessionId > 0) Fill(channel, orders, nowMs);
            else if (!channel.IsOpening && channel.Ready.TryPeek(out var first))
            {
                channel.IsOpening = true;
                orders.Add(new OutboxCommand.Open(channel.Partition, first.Pair.ToIdentity) { Channel = channel.Number });
            }
        }

        return orders;
    }

    /// <summary>Takes the result of an <see cref="OutboxCommand.Open"/>: the session's id and lowest pending number, or 0 after a failure.</summary>
    public void Opened(OutboxCommand.Open order, ulong sessionId, long nowMs, ulong lowestPending)
    {
        var channel = this[order.Channel, order.Partition];
        channel.SessionId = sessionId;
        channel.ReceiverLowest = Math.Max(channel.ReceiverLowest, lowestPending);
        _later.Enqueue(
            () =>
            {
                channel.IsOpening = false;
                MarkRunnable(channel);
            },
            sessionId > 0 ? nowMs : nowMs + limits.MaxPauseMs);
    }

    /// <summary>Frees the capacity of a line's request, which has ended.</summary>
    public void Ended(OutboxLine line, bool isOverloaded, long nowMs)
    {
        var channel = ChannelOf(line.Current);
        channel.InFlight--;
        _inFlight--;
        MarkRunnable(channel);
        foreach (var next in _receivers.Release(line, isOverloaded || nowMs - line.StartedMs > ReceiverWindows.SlowMs))
            MarkRunnable(ChannelOf(next.Current), next);
    }

    /// <summary>Removes a number that the applied state no longer has, which may move the channel's window.</summary>
    public void Settle(OutboxChannel channel, ulong sequence)
    {
        channel.Settle(sequence);
        while (channel.Beyond.TryPeek(out _, out var next) && channel.IsInWindow(next)) Schedule(channel.Beyond.Dequeue());
    }

    void Fill(OutboxChannel channel, List<OutboxCommand> orders, long nowMs)
    {
        while (channel.InFlight < limits.MaxDeliveriesInFlightPerPartition && channel.Ready.Count > 0)
        {
            if (_inFlight >= limits.MaxDeliveriesInFlight)
            {
                MarkRunnable(channel);
                return;
            }

            var line = channel.Ready.Dequeue();
            channel.InFlight++;
            _inFlight++;
            line.StartedMs = nowMs;
            orders.Add(OrderOf(channel, line));
        }
    }

    OutboxCommand OrderOf(OutboxChannel channel, OutboxLine line)
    {
        if (line.Plan != LinePlan.Deliver)
            return new OutboxCommand.Close(channel.Partition, line.Current, SessionOf(channel, line.Current)) { Channel = channel.Number };
        return DeliveryOf(channel, line.First, line.MayBeTaken > 0) with
        {
            Attempts = line.Retry?.Attempts ?? line.First.Message.Attempts,
            OutwaitsHandler = line.Retry?.Last.Code == Protocol.ErrorCode.DeadlineExceeded,
            Followers = line.Retry is null && line.Second is not null ? FollowersOf(channel, line) : [],
        };
    }

    List<OutboxCommand.Deliver> FollowersOf(OutboxChannel channel, OutboxLine line)
    {
        var followers = new List<OutboxCommand.Deliver>();
        var bytes = OutboxLine.BytesOf(line.First);
        foreach (var message in line.Messages.Skip(1).Take(line.MaxFollowers))
        {
            bytes += OutboxLine.BytesOf(message);
            var isInChannel = message.Channel == channel.Number && message.Message.Partition == channel.Partition;
            if (bytes > BatchBytes || !isInChannel || !channel.IsInWindow(message.Sequence)) break;
            followers.Add(DeliveryOf(channel, message, line.MayBeTaken > followers.Count + 1));
        }

        return followers;
    }

    static OutboxCommand.Deliver DeliveryOf(OutboxChannel channel, PendingMessage message, bool mayBeTaken) =>
        new(channel.Partition, message, SessionOf(channel, message), mayBeTaken || message.Sequence < channel.NewFrom) { Channel = channel.Number };

    static SessionRef SessionOf(OutboxChannel channel, PendingMessage message) =>
        new() { SessionId = channel.SessionId, Sequence = message.Sequence, LowestPending = channel.Lowest };

    void MarkRunnable(OutboxChannel channel, OutboxLine? ready = null)
    {
        if (ready is not null) channel.Ready.Enqueue(ready);
        if (channel.IsScheduled) return;
        channel.IsScheduled = true;
        _runnable.Enqueue(channel);
    }
}
