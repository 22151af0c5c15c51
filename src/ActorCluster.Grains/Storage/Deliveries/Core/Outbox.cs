using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Keyspace.Splitting;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// The messages that a partition's grains have sent and that their receivers have not processed yet. The outbox is part of the partition's replicated
/// state. It has one channel to each partition of the initial map, and each channel numbers its messages in sequence. A split closes the channels of
/// the divided partition, and a merge closes those of both partitions; see <see cref="Divide"/>.
/// Invariant: a sequence number is assigned once, when the entry is applied, so every leader delivers a message with the same number.
/// </summary>
sealed class Outbox(IRowStore rows)
{
    /// <summary>Returns the unsettled message with a sequence number, or null.</summary>
    public PendingMessage? Find(uint channel, uint partition, ulong sequence) =>
        rows.TryGet(GrainRows.Of(channel, partition, sequence), out var message) ? PendingMessage.Parser.ParseFrom(message) : null;

    /// <summary>Adds a message.</summary>
    /// <param name="sender">The sending grain.</param>
    /// <param name="message">The message.</param>
    /// <param name="floor">
    /// The lowest sequence number to assign (<see cref="ApplyContext.VersionFloor"/>). The receiver may know the numbers of entries that a forced
    /// recovery has dropped, and would discard a new message with such a number as a duplicate.
    /// </param>
    /// <returns>The message with its sequence number. The caller must not change it.</returns>
    public PendingMessage Add(GrainRef sender, OutgoingMessage message, ulong floor)
    {
        var channel = GrainRows.ChannelTo(message.Partition);
        var pending = new PendingMessage
        {
            Channel = rows.TryGet(GrainRows.Channel, out var own) ? (uint)GrainRows.NumberOf(own) : 0,
            Sequence = Math.Max(floor, rows.TryGet(channel, out var next) ? GrainRows.NumberOf(next) : 1),
            Sender = sender,
            Message = message,
        };
        rows.Set(channel, GrainRows.ValueOf(pending.Sequence + 1));
        Put(pending);
        return pending;
    }

    /// <summary>Stores the failed attempts of a pending message.</summary>
    public void StoreAttempts(PendingMessage pending, DeliveryAttempts attempts)
    {
        pending.Message.Attempts = attempts;
        Put(pending);
    }

    /// <summary>Replaces the content of a pending message, which keeps its number.</summary>
    public void Replace(PendingMessage pending, OutgoingMessage message) => Put(new PendingMessage(pending) { Message = message });

    /// <summary>Returns all messages between some pairs of grains, in the order of their delivery. It reads the whole outbox.</summary>
    public IReadOnlyList<PendingMessage> Of(IReadOnlySet<GrainPair> pairs) =>
    [
        .. rows.Read(GrainRows.AllMessages.From, GrainRows.AllMessages.To)
            .Select(row => PendingMessage.Parser.ParseFrom(row.Value))
            .Where(message => pairs.Contains(GrainPair.Of(message))),
    ];

    /// <summary>Removes a settled message. Returns false if it has already been removed.</summary>
    public bool Remove(uint channel, uint partition, ulong sequence)
    {
        var row = GrainRows.Of(channel, partition, sequence);
        if (!rows.TryGet(row, out _)) return false;
        rows.Remove(row);
        return true;
    }

    /// <summary>
    /// Moves the messages of grains that now belong to another partition to that partition's outbox. Both halves continue on new channels and deliver
    /// the pending messages on the old ones. So each message keeps its number, and no number is used twice. For an old channel, both halves report
    /// the lowest pending number at the time of the split, because neither knows the other's progress.
    /// </summary>
    /// <returns>The other partition's outbox.</returns>
    public OutboxView Divide(Division division)
    {
        var gone = new MemoryRowStore();
        var other = new Outbox(gone);
        using var before = rows.Capture();
        foreach (var (from, to) in new[] { GrainRows.AllChannels, GrainRows.AllMessages })
            foreach (var row in before.Read(from, to)) rows.Remove(row.Key);
        Begin(division.KeptChannel);
        other.Begin(division.GoneChannel);
        Close(
            new OutboxView(before),
            division.Partition,
            message => StableHash.Of(message.Sender.Identity) >= division.Gone.First ? other : this,
            own: this);
        return new OutboxView(gone.Capture());
    }

    /// <summary>Sets the channel number for new messages.</summary>
    public void Begin(uint channel) => rows.Set(GrainRows.Channel, GrainRows.ValueOf(channel));

    /// <summary>
    /// Takes over the messages of a partition that a merge ended. They are delivered with their existing numbers. Later messages get new numbers and
    /// are delivered after them.
    /// </summary>
    public void TakeIn(OutboxView outbox, uint partition) => Close(outbox, partition, _ => this);

    /// <summary>Closes an outbox's channels and moves its messages, which permanently keep their numbers.</summary>
    /// <param name="outbox">The source outbox.</param>
    /// <param name="partition">The partition that owned the source outbox.</param>
    /// <param name="to">Returns the target outbox of a message.</param>
    /// <param name="own">The outbox that the partition keeps, if any.</param>
    static void Close(OutboxView outbox, uint partition, Func<PendingMessage, Outbox> to, Outbox? own = null)
    {
        var lowest = new Dictionary<uint, ulong>();
        foreach (var message in outbox.Messages)
        {
            var (now, from) = (to(message), message.LowestPending);
            if (from == 0)
            {
                lowest.TryAdd(message.Message.Partition, message.Sequence); // The messages are in sequence order.
                from = lowest[message.Message.Partition];
                if (message.Sequence - from >= SessionTable.ChannelWindow)
                {
                    now.Add(message.Sender, message.Message, floor: 0); // It was never sent and would not fit into the old session.
                    continue;
                }
            }

            now.Put(new PendingMessage
            {
                Channel = message.Channel == 0 && now != own ? partition + 1 : message.Channel,
                Sequence = message.Sequence,
                Sender = message.Sender,
                Message = message.Message,
                LowestPending = from,
            });
        }
    }

    void Put(PendingMessage pending) => rows.Set(RowOf(pending), pending.ToByteString());

    static byte[] RowOf(PendingMessage pending) => GrainRows.Of(pending.Channel, pending.Message.Partition, pending.Sequence);
}
