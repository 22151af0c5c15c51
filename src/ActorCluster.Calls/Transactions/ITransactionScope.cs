using ActorCluster.Links;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>The transaction of the code that runs now. Grain calls and table items pass through it. Implementations are thread-safe.</summary>
interface ITransactionScope
{
    /// <summary>Gets the connections of the client or the node that runs the transaction.</summary>
    NodeLinks Links { get; }

    /// <summary>Gets whether an earlier attempt was aborted.</summary>
    bool IsRetry { get; }

    /// <summary>Calls a grain within the transaction.</summary>
    ValueTask<GrainReply> CallAsync(CallGrain request, CancellationToken ct);

    /// <summary>Records that a table item was read or changed, or reserves it.</summary>
    /// <returns>The item with all changes that the transaction has made to it, or the failure.</returns>
    ValueTask<(TransactionItem? Item, Failure? Failure)> UseAsync(TransactionItem item, CancellationToken ct);

    /// <summary>Keeps the transaction from committing, because a part of it has failed.</summary>
    void Fail(Failure failure);
}
