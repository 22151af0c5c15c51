using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Applies the steps of an erasure. The leader has searched the rows, so an entry touches only what it names.</summary>
static class EraseCommands
{
    /// <summary>Applies a command, or returns why it has changed nothing.</summary>
    public static Failure? Apply(GrainStore store, string identity, EraseCommand command, in ApplyContext context)
    {
        var keys = command.Kinds.Select(kind => GrainStatePart.KeyOf(kind, identity)).ToList();
        if (keys.Select(store.Locks.Check).FirstOrDefault(failure => failure is not null) is { } locked) return locked;
        foreach (var key in keys)
        {
            if (store.TryGet(key, out var grain)) store.Delete(key, grain);
            store.Collections.Delete(key);
        }

        foreach (var pending in Find(command.Voided).Where(pending => pending.Message.Identity == identity))
            store.Outbox.Replace(pending, ErasureRules.VoidOf(pending.Message));
        foreach (var pending in Find(command.Orphaned).Where(pending => pending.Sender.Identity == identity))
            store.Outbox.Replace(pending, ErasureRules.OrphanOf(pending.Message));
        foreach (var text in command.DeadLetters)
            if (DeadLetterId.TryParse(text, out var id)) store.Letters.Remove(id);
        foreach (var time in command.Times) store.ErasureTimes.Set(time);
        if (command.Seal is { } seal) store.Erasures.Add(seal, context);
        return null;

        IEnumerable<PendingMessage> Find(IEnumerable<MessageNumber> numbers) =>
            numbers.Select(number => store.Outbox.Find(number.Channel, number.Partition, number.Sequence)).OfType<PendingMessage>();
    }
}
