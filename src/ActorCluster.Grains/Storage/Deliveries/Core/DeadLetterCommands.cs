using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Storage;

/// <summary>Applies an operator's decision about a dead letter.</summary>
static class DeadLetterCommands
{
    /// <summary>
    /// Removes the letter, and for a retry puts it into the outbox in the same step. A second command for the same id finds nothing.
    /// </summary>
    /// <param name="command">The decision.</param>
    /// <param name="queue">The dead letters.</param>
    /// <param name="outbox">The outbox.</param>
    /// <param name="floor">The lowest sequence number that a retry may get.</param>
    /// <param name="sent">The message that a retry added, or null.</param>
    /// <returns>Whether the letter existed.</returns>
    public static bool Apply(DeadLetterCommand command, DeadLetterQueue queue, Outbox outbox, ulong floor, out PendingMessage? sent)
    {
        sent = null;
        if (command.ActionCase == DeadLetterCommand.ActionOneofCase.None || !DeadLetterId.TryParse(command.Id, out var id)) return false;
        if (queue.Find(id) is not { } letter) return false;
        queue.Remove(id);
        if (!command.HasRetryTo) return true;
        sent = outbox.Add(new GrainRef { Kind = letter.SenderKind, Identity = letter.SenderIdentity }, new OutgoingMessage
        {
            Partition = command.RetryTo,
            Kind = letter.Kind,
            Identity = letter.Identity,
            MessageType = letter.MessageType,
            Message = letter.Message,
            TraceParent = letter.TraceParent,
            WasRetried = true,
            IdempotencyKey = letter.IdempotencyKey,
            Context = letter.Context,
        }, floor);
        return true;
    }
}
