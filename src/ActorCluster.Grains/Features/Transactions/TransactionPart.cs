using ActorCluster.Calls;
using ActorCluster.Grains.Execution;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transactions;

/// <inheritdoc/>
/// <param name="node">The node's transactions.</param>
/// <param name="hold">The attempt's hold on the grain, or null for a stateless worker.</param>
sealed class TransactionPart(NodeTransactions node, Hold? hold) : ITransactionPart
{
    TransactionScope? _scope;

    public bool HasLost => _scope?.HasLost == true;

    public ITransactionScope Begin(Turn turn)
    {
        var call = turn.Request.Call ?? throw new InvalidOperationException("A call in a transaction must have an envelope.");
        var origin = call.Transaction.Origin.Length > 0 ? call.Transaction.Origin : turn.Id;
        var expiresMs = hold?.ExpiresMs ?? node.ExpiryOf(call);
        return _scope = new TransactionScope(node, call.Transaction, expiresMs) { Origin = origin, IsForReader = call.OnlyReads };
    }

    public GrainReply Report(Invocation call, GrainReply reply)
    {
        hold?.EndCall(node.Context.NowMs, reply.Message.Length);
        if (_scope is null || !call.HasStarted) return Rejection(reply.Failure);
        var self = hold is null ? null : new Participant
        {
            Kind = call.Turn.Grain.Kind,
            Identity = call.Turn.Grain.Identity,
            Host = node.Context.State.Address,
            Hold = hold.Id,
            Calls = 1,
            MayWrite = !call.Handler.IsReadOnly || call.Request.Call?.Tick is not null,
        };
        return _scope.Reply(reply, self);
    }

    public void Abandon()
    {
        if (_scope is not null) node.Release(_scope.Attempt, _scope.Close());
    }

    /// <summary>Returns the reply to a call that did not start.</summary>
    static GrainReply Rejection(Failure failure)
    {
        var health = TransactionFailures.IsRetryable(failure) ? AttemptHealth.Conflict : AttemptHealth.Invalid;
        return new GrainReply { Transaction = new TransactionReport { CallFailure = failure, FirstFailure = failure, Health = health } };
    }
}
