using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>A point-in-time view of an outbox. Any thread may read it.</summary>
sealed class OutboxView(IRowView rows)
{
    const int ChunkBytes = 256 * 1024;

    /// <summary>The messages: first those that were sent before a split, then the rest by receiving partition and sequence number.</summary>
    public IEnumerable<PendingMessage> Messages
    {
        get
        {
            var (from, to) = GrainRows.AllMessages;
            return rows.Read(from, to).Select(row => PendingMessage.Parser.ParseFrom(row.Value));
        }
    }

    /// <summary>Gets the rows of the messages, of the open channels and of their number, in key order.</summary>
    public IEnumerable<Row> Rows => rows.Read(GrainRows.AllMessages.From, [.. GrainRows.Channel, 0]);

    /// <summary>Returns the chunks for a snapshot. An outbox that was never used has none.</summary>
    public IEnumerable<GrainStates> Chunks()
    {
        using var message = Messages.GetEnumerator();
        var isMore = message.MoveNext();
        var channel = rows.TryGet(GrainRows.Channel, out var number) ? (uint)GrainRows.NumberOf(number) : 0;
        var chunk = new GrainStates { Channel = channel };
        var bytes = 0;
        for (; isMore && message.Current.LowestPending > 0; isMore = message.MoveNext())
        {
            if (bytes >= ChunkBytes)
            {
                yield return chunk;
                chunk = new GrainStates { Channel = channel };
                bytes = 0;
            }

            chunk.Channels.Add(new ChannelState { Partition = message.Current.Message.Partition, Pending = { message.Current } });
            bytes += message.Current.CalculateSize();
        }

        var (from, to) = GrainRows.AllChannels;
        foreach (var open in rows.Read(from, to))
        {
            var (partition, next) = (GrainRows.PartitionOf(open.Key), GrainRows.NumberOf(open.Value));
            var state = new ChannelState { Partition = partition, NextSequence = next };
            chunk.Channels.Add(state);
            bytes += 16;
            for (; isMore && message.Current.Message.Partition == partition; isMore = message.MoveNext())
            {
                if (bytes >= ChunkBytes)
                {
                    yield return chunk;
                    state = new ChannelState { Partition = partition, NextSequence = next };
                    chunk = new GrainStates { Channel = channel, Channels = { state } };
                    bytes = 0;
                }

                state.Pending.Add(message.Current);
                bytes += message.Current.CalculateSize();
            }
        }

        if (chunk.Channels.Count > 0 || channel > 0) yield return chunk;
    }
}
