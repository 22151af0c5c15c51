using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Grains.Execution;

/// <summary>The actor of an activation, as the parts that run its calls see it.</summary>
interface IActivationActor : IActivationInbox
{
    /// <summary>Sends a message to the actor. This is safe from any thread.</summary>
    void Post(object message);

    /// <summary>Ends the activation, from within its mailbox.</summary>
    /// <param name="why">The reason that the grain's own code sees.</param>
    /// <param name="reason">The reason for callers and operators.</param>
    /// <param name="activationFailure">Why <c>OnActivateAsync</c> failed, if it did. The waiting calls are then not retried.</param>
    void End(DeactivationReason why, string reason, Failure? activationFailure = null);
}

/// <summary>Continues in the mailbox of an activation, unless that has ended.</summary>
sealed record MailboxAction(Action Run) : IIgnoreDeadLetterLogging;

/// <summary>Ends an activation if it is still idle by then.</summary>
sealed record Passivate(long IdleMs, string Reason) : IIgnoreDeadLetterLogging
{
    /// <summary>Gets whether only the idle time has passed, and the node has enough room.</summary>
    public bool IsRoutine { get; init; }
}

/// <summary>Ends an activation after the calls that it has started.</summary>
sealed record Retire(DeactivationReason Why, string Reason) : IIgnoreDeadLetterLogging
{
    public static readonly Retire ToMove = new(DeactivationReason.Moved, "it moves to a node that has the code for a call");
    public static readonly Retire ToDrain = new(DeactivationReason.NodeStopping, "its node is about to stop");

    /// <summary>An activation ignores this request if it has anything that the next one would not continue.</summary>
    public static readonly Retire ToBalance = new(DeactivationReason.Moved, "its node has more activations than the others");

    /// <summary>This is like <see cref="ToBalance"/>, but an activation also obeys it while it has calls that are not reentrant.</summary>
    public static readonly Retire ToEvacuate = new(DeactivationReason.Moved, "its node is impaired");

    public static readonly Retire OnRequest = new(DeactivationReason.Requested, "it called DeactivateOnIdle");
}

/// <summary>Notifies the host of an activation that it has ended.</summary>
sealed record ActivationEnded(Activation Activation, GrainEventKind What, string Reason)
{
    /// <summary>Gets whether only its proxy is known to have ended, so that its node may still have it.</summary>
    public bool MayLiveOn { get; init; }
}
