using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Grains.Effects;

/// <summary>Something that the leader's shell is to do for the outbox.</summary>
/// <param name="Partition">The receiving partition.</param>
abstract record OutboxOrder(uint Partition)
{
    /// <summary>Of the receiving partition's channels from here the one that is meant (<see cref="PendingMessage.Channel"/>).</summary>
    public uint Channel { get; init; }

    /// <summary>Find out under which session this partition delivers there.</summary>
    /// <param name="Partition">The receiving partition.</param>
    /// <param name="Key">Any key of it.</param>
    public sealed record Open(uint Partition, string Key) : OutboxOrder(Partition);

    /// <summary>Hand a message to its receiver.</summary>
    /// <param name="Partition">The receiving partition.</param>
    /// <param name="Message">The message.</param>
    /// <param name="Session">Its number.</param>
    /// <param name="IsRepeat">It may have been taken already: the receiver looks first, where that matters.</param>
    public sealed record Deliver(uint Partition, PendingMessage Message, SessionRef Session, bool IsRepeat) : OutboxOrder(Partition);

    /// <summary>Have a sequence closed: its message is given up.</summary>
    public sealed record Close(uint Partition, PendingMessage Message, SessionRef Session) : OutboxOrder(Partition);
}

/// <summary>A message was given up: its receiver cannot take it.</summary>
sealed record MessageGivenUp(PendingMessage Message, string Reason, bool IsSenderTold);

/// <summary>
/// What the leader of a partition sends next from its outbox. Pure: what is pending, what was answered and the time go in, orders come out.
/// Invariants: of the messages of one grain to one other, only the first that is not taken yet is under way, also when a split gave them different channels. What is told as the lowest pending sequence comes from the applied state only,
/// so that no repeat of a message, by whichever leader, finds itself forgotten and takes effect again.
/// </summary>
/// <param name="partition">The sending partition, as the first map had it.</param>
/// <param name="limits">Windows and pauses.</param>
/// <param name="handlesUndelivered">Whether grains of a kind want to know of messages that could not be delivered.</param>
sealed class OutboxSender(uint partition, DeliveryLimits limits, Func<string, bool> handlesUndelivered)
{
    readonly SortedDictionary<(uint Channel, uint To), Channel> _channels = [];
    readonly Dictionary<Pair, Line> _lines = [];
    readonly PriorityQueue<Action, long> _later = new();

    /// <summary>Channels for which there may be something to do; each is in it once.</summary>
    readonly Queue<Channel> _stirred = new();
    readonly Queue<(Channel Channel, ulong Sequence, GivenUp? Gave)> _settled = new();
    readonly List<MessageGivenUp> _givenUp = [];
    readonly Queue<PendingMessage> _early = new();
    bool _hasBegun;
    int _underWay;

    /// <summary>Messages that are not settled yet.</summary>
    public int Count => _channels.Values.Sum(c => c.Pending.Count);

    /// <summary>When <see cref="Next"/> has more to say although nothing happens; null: never.</summary>
    public long? WakeAtMs => _later.TryPeek(out _, out var at) ? at : null;

    /// <summary>Takes what was pending when this leader began to hear of new messages. An earlier one may have sent it.</summary>
    /// <param name="pending">In the order of their channels and sequences, for each receiving partition.</param>
    public void Begin(IEnumerable<PendingMessage> pending)
    {
        foreach (var message in pending) Add(message, isOld: true);
        _hasBegun = true;
        while (_early.TryDequeue(out var message)) Add(message, isOld: false);
    }

    /// <summary>
    /// A new message is in the applied outbox. Until <see cref="Begin"/> it waits: were it the first of its channel here, all before it would be taken for settled.
    /// </summary>
    public void Add(PendingMessage message)
    {
        if (_hasBegun) Add(message, isOld: false);
        else _early.Enqueue(message);
    }

    void Add(PendingMessage message, bool isOld)
    {
        var id = (message.Channel, message.Message.Partition);
        if (!_channels.TryGetValue(id, out var channel)) _channels.Add(id, channel = new Channel(message));
        if (message.Sequence < channel.Next) return; // read from the state already
        channel.Next = message.Sequence + 1;
        if (isOld) channel.NewFrom = channel.Next;
        channel.Pending.Add(message.Sequence, false);
        var key = PairOf(message);
        if (!_lines.TryGetValue(key, out var line))
        {
            _lines.Add(key, line = new Line(key));
            Stir(channel, line);
        }

        line.Waiting.Enqueue(message);
    }

    /// <summary>What is to be done now.</summary>
    public IReadOnlyList<OutboxOrder> Next(long nowMs)
    {
        while (_later.TryPeek(out var again, out var at) && at <= nowMs)
        {
            _later.Dequeue();
            again();
        }

        var orders = new List<OutboxOrder>();
        for (var left = _stirred.Count; left > 0 && _underWay < limits.MaxUnderWay; left--)
        {
            var channel = _stirred.Dequeue();
            channel.IsStirred = false;
            if (channel.SessionId > 0) Fill(channel, orders);
            else if (!channel.IsOpening && channel.Ready.TryPeek(out var first))
            {
                channel.IsOpening = true;
                orders.Add(new OutboxOrder.Open(channel.Partition, first.Waiting.Peek().Message.Identity) { Channel = channel.Number });
            }
        }

        return orders;
    }

    void Fill(Channel channel, List<OutboxOrder> orders)
    {
        while (channel.UnderWay < limits.MaxUnderWayPerPartition && channel.Ready.TryPeek(out var line))
        {
            if (_underWay >= limits.MaxUnderWay)
            {
                Stir(channel);
                return;
            }

            channel.Ready.Dequeue();
            var message = line.Waiting.Peek();
            if (message.Sequence - channel.Lowest >= SessionTable.ChannelWindow)
            {
                channel.Beyond.Add(line); // until the lowest one is settled
                continue;
            }

            channel.UnderWay++;
            _underWay++;
            var session = new SessionRef { SessionId = channel.SessionId, Sequence = message.Sequence, LowestPending = channel.Lowest };
            orders.Add(line.IsGivenUp
                ? new OutboxOrder.Close(channel.Partition, message, session) { Channel = channel.Number }
                : new OutboxOrder.Deliver(channel.Partition, message, session, line.MayBeTaken || message.Sequence < channel.NewFrom) { Channel = channel.Number });
        }
    }

    /// <summary>An <see cref="OutboxOrder.Open"/> has ended; 0: in vain.</summary>
    public void Opened(OutboxOrder.Open order, ulong sessionId, long nowMs)
    {
        var channel = _channels[(order.Channel, order.Partition)];
        channel.SessionId = sessionId;
        _later.Enqueue(
            () =>
            {
                channel.IsOpening = false;
                Stir(channel);
            },
            sessionId > 0 ? nowMs : nowMs + limits.MaxPauseMs);
    }

    /// <summary>An <see cref="OutboxOrder.Deliver"/> has ended.</summary>
    /// <param name="order">Which.</param>
    /// <param name="failure">Null: the message has had its effect.</param>
    /// <param name="nowMs">The time.</param>
    public void Delivered(OutboxOrder.Deliver order, Failure? failure, long nowMs)
    {
        var (channel, line) = Ended(order.Message);
        line.MayBeTaken |= failure is { Outcome: OutcomeKind.Unknown };
        switch (failure?.Code)
        {
            case null:
                Settle(channel, line, gave: null);
                return;
            case ErrorCode.SessionExpired:
                // Only a partition that lost its state forgets a channel's session. The next one begins where this one was.
                if (channel.SessionId == order.Session.SessionId) channel.SessionId = 0;
                Repeat(channel, line, nowMs);
                return;
            case ErrorCode.Conflict:
                // An earlier leader closed the sequence and could not say so.
                GiveUp(channel, line, line.Reason ?? failure.Message);
                return;
            case not null when DeliveryLimits.IsRefusal(failure):
                line.Reason = failure.Message;
                line.RefusedSinceMs ??= nowMs;
                line.IsGivenUp = nowMs - line.RefusedSinceMs >= limits.PatienceMs;
                break;
        }

        Repeat(channel, line, nowMs);
    }

    /// <summary>An <see cref="OutboxOrder.Close"/> has ended.</summary>
    /// <param name="order">Which.</param>
    /// <param name="failure">Why it is not known whether the sequence is closed.</param>
    /// <param name="taken">It was too late: the message has had its effect.</param>
    /// <param name="nowMs">The time.</param>
    public void Closed(OutboxOrder.Close order, Failure? failure, bool taken, long nowMs)
    {
        var (channel, line) = Ended(order.Message);
        if (failure is { Code: ErrorCode.SessionExpired } && channel.SessionId == order.Session.SessionId) channel.SessionId = 0;
        if (failure is not null) Repeat(channel, line, nowMs);
        else if (taken) Settle(channel, line, gave: null);
        else GiveUp(channel, line, line.Reason!);
    }

    /// <summary>What is to be committed next: messages that were settled since, as many as one entry may hold.</summary>
    public IReadOnlyList<ChannelProgress> TakeSettled()
    {
        var channels = new SortedDictionary<(uint, uint), ChannelProgress>();
        for (var bytes = 0; bytes < limits.EntryBytes && _settled.TryDequeue(out var settled);)
        {
            var (number, to) = (settled.Channel.Number, settled.Channel.Partition);
            if (!channels.TryGetValue((number, to), out var progress)) channels.Add((number, to), progress = new ChannelProgress { Channel = number, Partition = to });
            if (settled.Gave is { } gave) progress.GivenUp.Add(gave);
            else progress.Taken.Add(settled.Sequence);
            bytes += settled.Gave?.CalculateSize() ?? sizeof(ulong);
        }

        return [.. channels.Values];
    }

    /// <summary>What <see cref="TakeSettled"/> gave is applied.</summary>
    public void Committed(IReadOnlyList<ChannelProgress> settled)
    {
        foreach (var progress in settled)
        {
            var channel = _channels[(progress.Channel, progress.Partition)];
            foreach (var sequence in progress.Taken) channel.Pending.Remove(sequence);
            foreach (var given in progress.GivenUp) channel.Pending.Remove(given.Sequence);
            if (!channel.IsClosed) channel.Lowest = channel.Pending.Count == 0 ? channel.Next : channel.Pending.Keys.First();
            foreach (var line in channel.Beyond) Stir(channel, line);
            channel.Beyond.Clear();
        }
    }

    /// <summary>Messages given up since the last time, for the log.</summary>
    public IReadOnlyList<MessageGivenUp> TakeGivenUp()
    {
        MessageGivenUp[] given = [.. _givenUp];
        _givenUp.Clear();
        return given;
    }

    (Channel Channel, Line Line) Ended(PendingMessage message)
    {
        var channel = ChannelOf(message);
        channel.UnderWay--;
        _underWay--;
        Stir(channel);
        return (channel, _lines[PairOf(message)]);
    }

    Channel ChannelOf(PendingMessage message) => _channels[(message.Channel, message.Message.Partition)];

    static Pair PairOf(PendingMessage message) => new(message.Sender.Kind, message.Sender.Identity, message.Message.Kind, message.Message.Identity);

    void Repeat(Channel channel, Line line, long nowMs)
    {
        line.PauseMs = Math.Clamp(line.PauseMs * 2, limits.MinPauseMs, limits.MaxPauseMs);
        _later.Enqueue(() => Stir(channel, line), nowMs + line.PauseMs);
    }

    void Stir(Channel channel, Line? ready = null)
    {
        if (ready is not null) channel.Ready.Enqueue(ready);
        if (channel.IsStirred) return;
        channel.IsStirred = true;
        _stirred.Enqueue(channel);
    }

    void GiveUp(Channel channel, Line line, string reason)
    {
        var message = line.Waiting.Peek();
        var isTold = message.Message.MessageType != Undelivered.Descriptor.FullName && handlesUndelivered(message.Sender.Kind);
        var gave = new GivenUp { Sequence = message.Sequence, Reason = reason };
        if (isTold) gave.Notice = Notice(message, reason);
        _givenUp.Add(new MessageGivenUp(message, reason, isTold));
        Settle(channel, line, gave);
    }

    OutgoingMessage Notice(PendingMessage message, string reason)
    {
        var original = message.Message;
        var undelivered = new Undelivered { Kind = original.Kind, Identity = original.Identity, MessageType = original.MessageType, Message = original.Message, Reason = reason };
        // Together they may be more than a message can be.
        if (undelivered.CalculateSize() > Limits.MaxValueBytes) undelivered.Message = ByteString.Empty;
        return new OutgoingMessage
        {
            Partition = partition,
            Kind = message.Sender.Kind,
            Identity = message.Sender.Identity,
            MessageType = Undelivered.Descriptor.FullName,
            Message = undelivered.ToByteString(),
        };
    }

    void Settle(Channel channel, Line line, GivenUp? gave)
    {
        _settled.Enqueue((channel, line.Waiting.Dequeue().Sequence, gave));
        (line.PauseMs, line.RefusedSinceMs, line.IsGivenUp, line.Reason, line.MayBeTaken) = (0, null, false, null, false);
        if (line.Waiting.TryPeek(out var next)) Stir(ChannelOf(next), line);
        else _lines.Remove(line.Key);
    }

    readonly record struct Pair(string FromKind, string FromIdentity, string ToKind, string ToIdentity);

    /// <summary>The messages of one grain to one other.</summary>
    sealed class Line(Pair key)
    {
        public Pair Key => key;

        public Queue<PendingMessage> Waiting { get; } = new();

        public long PauseMs { get; set; }

        public long? RefusedSinceMs { get; set; }

        public bool IsGivenUp { get; set; }

        public string? Reason { get; set; }

        public bool MayBeTaken { get; set; }
    }

    /// <summary>The way to one partition.</summary>
    /// <param name="first">Its first message that is pending.</param>
    sealed class Channel(PendingMessage first)
    {
        public uint Partition { get; } = first.Message.Partition;

        public uint Number { get; } = first.Channel;

        /// <summary>A split closed it: another partition has some of its messages.</summary>
        public bool IsClosed { get; } = first.LowestPending > 0;

        /// <summary>0: not known.</summary>
        public ulong SessionId { get; set; }

        public bool IsOpening { get; set; }

        /// <summary>Everything below is settled in the applied state.</summary>
        public ulong Lowest { get; set; } = first.LowestPending > 0 ? first.LowestPending : first.Sequence;

        public ulong Next { get; set; }

        /// <summary>No earlier leader knew of messages from here on.</summary>
        public ulong NewFrom { get; set; }

        /// <summary>Sequences that are not settled in the applied state.</summary>
        public SortedDictionary<ulong, bool> Pending { get; } = [];

        public Queue<Line> Ready { get; } = new();

        /// <summary>Lines whose next message is beyond the session's window.</summary>
        public List<Line> Beyond { get; } = [];

        public int UnderWay { get; set; }

        public bool IsStirred { get; set; }
    }
}
