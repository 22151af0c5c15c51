using ActorCluster.Calls;
using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Repair;

/// <summary>Searches a view of a partition's rows for the data of an identity. Its cost does not depend on the number of ordinary grains.</summary>
sealed class ErasureSurvey(IRowView rows, HashRange range, string identity, EraseStep step)
{
    /// <summary>The most that one step handles of messages, of dead letters and of subscriptions. The next pass finds the rest.</summary>
    const int MaxItems = 10_000;

    readonly HashSet<string> _names = [.. ErasureRules.NamesOf(step)];

    public EraseFindings Findings { get; } = new();

    /// <summary>Gets the command that withdraws the messages and dead letters that were found.</summary>
    public EraseCommand Command { get; } = new();

    public ErasureSurvey Run()
    {
        if (range.Contains(identity))
        {
            Findings.Kinds.Add(step.Kinds.Where(kind => rows.TryGet(GrainRows.Of(KeyOf(kind)), out _)));
            Findings.ErasedBefore.Add(ErasureRules.NamesOf(step).Where(name => ErasureTimes.Find(rows, name, identity) is not null));
        }

        foreach (var pending in new OutboxView(rows).Messages) Examine(pending);
        if (step.Action is EraseAction.Begin or EraseAction.Delete) return this;
        var letters = DeadLetterQueue.Read(rows, HashRange.All).Where(letter => ErasureRules.IsOf(letter, IsErased));
        Command.DeadLetters.Add(letters.Select(letter => letter.Id).Take(MaxItems));
        Findings.DeadLetters = (uint)Command.DeadLetters.Count;
        Findings.Subscriptions.Add(Subscriptions().Take(MaxItems / 10));
        return this;
    }

    bool IsErased(string name, string other) => other == identity && _names.Contains(name);

    string KeyOf(string kind) => GrainStatePart.KeyOf(kind, identity);

    void Examine(PendingMessage pending)
    {
        var number = new MessageNumber { Channel = pending.Channel, Partition = pending.Message.Partition, Sequence = pending.Sequence };
        if (pending.Message is { MessageType: ErasureRules.VoidType } && pending.Message.Identity == identity)
        {
            Findings.VoidMessages++;
        }
        else if (ErasureRules.IsFor(pending, IsErased))
        {
            if (step.Action == EraseAction.Withdraw && Command.Voided.Count == MaxItems) return;
            Findings.Messages++;
            Command.Voided.Add(number);
        }
        else if (IsErased(pending.Sender.Kind, pending.Sender.Identity))
        {
            Findings.SentMessages++;
            if (pending.Message is not { Receipt: null, WasRetried: true } && Command.Orphaned.Count < MaxItems) Command.Orphaned.Add(number);
        }
    }

    IEnumerable<FoundSubscription> Subscriptions()
    {
        var first = GrainRows.Of(GrainStatePart.KeyOf(GrainTopics.Kind, ""));
        foreach (var row in rows.Read(first, [.. first, 0xff]))
        {
            var key = GrainRows.KeyOf(row.Key);
            var topic = GrainStatePart.IdentityOf(key);
            if (!range.Contains(topic)) continue;
            var state = TopicState.Parser.ParseFrom(GrainRows.GrainOf(row.Value).State);
            var kinds = state.StoredSubscribers > 0
                ? step.Kinds.Where(kind => HasItem(key, KeyOf(kind)))
                : state.Subscribers.Select(each => each.Grain).Where(grain => IsErased(grain.Kind, grain.Identity)).Select(grain => grain.Kind);
            foreach (var kind in kinds) yield return new FoundSubscription { Topic = topic, Kind = kind };
        }
    }

    /// <summary>Returns whether any dictionary of a grain has a text key.</summary>
    bool HasItem(string grain, string key)
    {
        var prefix = CollectionKeys.PrefixOf(grain);
        var (from, to) = CollectionKeys.InfosOf(prefix);
        return rows.Read(from, to).Select(info => CollectionKeys.Stored(prefix, CollectionInfo.Parser.ParseFrom(info.Value).Prefix))
            .Any(items => rows.TryGet([.. items, .. GrainRows.Of(key).AsSpan(1)], out _));
    }
}
