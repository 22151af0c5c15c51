using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Execution;

/// <summary>Connects activations to the node's transactions.</summary>
interface ITransactionParticipants
{
    TransactionQueue NewQueue(CallDispatcher activation);

    /// <summary>Returns the part of a stateless worker's call, which holds nothing.</summary>
    ITransactionPart NewWorkerPart();

    void Abort(ulong attempt);
}

/// <summary>The transactions that hold an activation or wait for it. They queue for the writer's place like one call.</summary>
abstract class TransactionQueue : Waiter
{
    public abstract void Admit(Invocation call);

    /// <summary>Receives the writer's place, which it keeps until it passes the turn to <see cref="CallDispatcher.Conclude"/>.</summary>
    public abstract void Grant(Batch turn);

    /// <summary>Takes all steps that have become possible or necessary.</summary>
    public abstract void Advance();

    /// <summary>Aborts an attempt if it waits here, because the running turn waits for that attempt.</summary>
    public abstract void BreakCycle(ulong attempt);

    /// <summary>Aborts the attempt that holds the grain, because the activation ends. The calls of the others get the failure.</summary>
    public abstract void EndAll(Protocol.Failure failure);
}

/// <summary>What one call contributes to its transaction.</summary>
interface ITransactionPart
{
    /// <summary>Gets whether the attempt has lost a conflict, so that no caller sees its result.</summary>
    bool HasLost { get; }

    /// <summary>Returns the scope of the requests that the call's handler makes.</summary>
    ITransactionScope Begin(Turn turn);

    /// <summary>Returns the reply that also reports what the call has used.</summary>
    GrainReply Report(Invocation call, GrainReply reply);

    /// <summary>Releases what the call has used, because its activation has ended.</summary>
    void Abandon();
}
