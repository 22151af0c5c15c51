using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Gates the replies of a plain virtual actor. After the handler has produced a reply, the reply waits until a majority confirms that this node leads
/// the identity's partition. The next activation begins only after another node has become the leader. So if an identity has two activations, only
/// the newer one replies (guarantee G3), regardless of clock behavior and of how long a node was paused.
/// </summary>
/// <param name="replica">The replica of the identity's partition.</param>
/// <param name="deadlines">Creates deadline tokens.</param>
/// <param name="patience">How long a reply waits for the majority.</param>
sealed class PlainReplyGate(PartitionReplica replica, DeadlineTokens deadlines, TimeSpan patience)
{
    Task _last = Task.CompletedTask;

    /// <summary>The sender middleware for the actor's props. Messages to any target other than the current sender are sent immediately.</summary>
    public Sender Gate(Sender next) => (context, target, envelope) =>
        target.Equals(context.Sender) ? _last = AnswerAsync(_last, next, context, target, envelope) : next(context, target, envelope);

    async Task AnswerAsync(Task before, Sender next, ISenderContext context, PID target, MessageEnvelope envelope)
    {
        var self = context.Self;
        var confirming = replica.ReadAsync(static _ => true, deadlines.After(patience));
        await before.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // Keep replies in order; a failed one blocks no other.
        var (_, failure) = await confirming;
        // On failure, respond as a stopped actor would, so that the caller looks up the next activation.
        await next(context, target, failure is null ? envelope : new MessageEnvelope(new DeadLetterResponse { Target = self }, null));
    }
}
