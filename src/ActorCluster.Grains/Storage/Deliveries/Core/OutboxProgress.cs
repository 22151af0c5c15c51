using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Applies the part of a progress entry that is about messages. Every step is idempotent, because a leader that did not learn the outcome of an entry
/// proposes it again.
/// </summary>
static class OutboxProgress
{
    public static EffectsApplied Apply(EffectsProgress progress, Outbox outbox, DeadLetterQueue queue, in ApplyContext context)
    {
        var (sent, kept, letters) = (new List<PendingMessage>(), new List<PendingMessage>(), new List<(DeadLetter, bool)>());
        var floor = context.VersionFloor;
        var taken = new List<PendingMessage>();
        foreach (var channel in progress.Channels)
        {
            foreach (var sequence in channel.Taken)
            {
                if (Find(channel, sequence) is not { } message) continue;
                Remove(message, notice: null);
                taken.Add(message);
            }

            foreach (var failed in channel.Failed)
                if (Find(channel, failed.Sequence) is { } message) outbox.StoreAttempts(message, failed.Attempts);

            // Only the logs of release 0.2.0 have this.
            foreach (var given in channel.GivenUp)
                if (Find(channel, given.Sequence) is { } message) Remove(message, given.Notice);

            foreach (var dead in channel.Dead)
            {
                if (Find(channel, dead.Sequence) is not { } message) continue;
                if (Receipts.Of(message, dead.Failure) is { } receipt)
                {
                    Remove(message, notice: null);
                    sent.Add(outbox.Add(message.Sender, receipt, floor));
                    continue;
                }

                var letter = DeadLetterQueue.LetterOf(message, dead.Attempts, dead.Failure);
                if (!dead.KeepsContext) letter.Context = Google.Protobuf.ByteString.Empty; // The letters of 0.6.0 and earlier have none.
                if (queue.TryAdd(letter, progress.MaxDeadLetterBytes, context.TimeMs))
                {
                    letters.Add((letter, dead.Notice is not null));
                    Remove(message, dead.Notice);
                }
                else kept.Add(message);
            }
        }

        foreach (var (sender, receipt) in Receipts.OfAll(taken)) sent.Add(outbox.Add(sender, receipt, floor));

        // This comes last: earlier messages of the same lines may have been settled above, in any channel.
        var lines = progress.Channels.SelectMany(c => c.Renumbered.Select(s => Find(c, s))).OfType<PendingMessage>().Select(GrainPair.Of).ToHashSet();
        var notices = sent.ToArray();
        var renumbered = lines.Count == 0 ? [] : outbox.Of(lines);
        foreach (var message in renumbered)
        {
            outbox.Remove(message.Channel, message.Message.Partition, message.Sequence);
            sent.Add(outbox.Add(message.Sender, message.Message, floor));
        }

        // The leader never saw a notice of this entry under its first number.
        var moved = notices.Where(notice => lines.Contains(GrainPair.Of(notice))).ToArray();
        return new EffectsApplied([.. sent.Except(moved)], ulong.MaxValue)
        {
            Renumbered = [.. renumbered.Except(moved)],
            Kept = kept,
            DeadLetters = letters,
        };

        PendingMessage? Find(ChannelProgress channel, ulong sequence) => outbox.Find(channel.Channel, channel.Partition, sequence);

        void Remove(PendingMessage message, OutgoingMessage? notice)
        {
            outbox.Remove(message.Channel, message.Message.Partition, message.Sequence);
            if (notice is null) return;
            sent.Add(outbox.Add(new GrainRef { Kind = message.Message.Kind, Identity = message.Message.Identity }, notice, floor));
        }
    }
}
