using ActorCluster.Grains.Execution;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Hosting;

/// <summary>Connects the routing of calls to the node's transactions.</summary>
interface ITransactionHost : ITransactionParticipants
{
    ITransactionalCalls Methods { get; }
}

/// <summary>Runs the calls that start a transaction.</summary>
interface ITransactionalCalls
{
    /// <summary>Returns whether a call is known to start a transaction. During a deployment, only the activation's build decides.</summary>
    bool StartsOne(CallGrain request);

    /// <summary>Runs a call until it commits or fails, or attaches a retry to its original.</summary>
    /// <param name="request">The call.</param>
    /// <param name="isRemote">Whether the reply goes to a link instead of application code.</param>
    ValueTask<GrainReply> RunAsync(CallGrain request, bool isRemote = false);

    /// <summary>Aborts the transaction of a call that its caller has canceled, unless it is committing.</summary>
    void Cancel(CallGrain cancellation);
}
