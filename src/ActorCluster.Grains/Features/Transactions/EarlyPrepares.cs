using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;

namespace ActorCluster.Grains.Transactions;

/// <summary>
/// Prepares the grain of a transaction's last call before that call replies, which saves a round trip.
/// Invariant: each such lock gets a new transaction ID, which the home learns only from the reply. So the lock of a late duplicate never commits.
/// </summary>
sealed class EarlyPrepares(NodeTransactions node)
{
    /// <summary>Returns whether the grain of a last call is within the transaction's limit, and its only one in that partition.</summary>
    public bool Suits(CallGrain last, TransactionReport earlier)
    {
        if (earlier.Participants.Count >= TransactionLimits.Grains - 1 || node.Shared.State.Map is not { } map) return false;
        foreach (var participant in earlier.Participants.AsSpan())
            if (map.Find(participant.Identity).Id == map.Find(last.Identity).Id) return false;
        return true;
    }

    /// <summary>Returns the reply with its grain prepared. If that is not possible, it returns the same reply, and the home takes over.</summary>
    public async ValueTask<GrainReply> PrepareAsync(PartitionReplica replica, TransactionContext context, GrainReply reply)
    {
        if (reply.Transaction is not { FirstFailure: null, Items.Count: 0, Participants: [{ MayWrite: true } participant] }) return reply;
        if (node.Shared.State.Map!.Find(TransactionRows.RouteOf(context.PreparesFor.Home)).Id == replica.Partition.Id) return reply;

        var id = new TransactionId(context.PreparesFor) { Number = node.Homes.NextNumber() };
        var share = new TransactionShare { Transaction = id, Participants = { participant } };
        var prepared = await node.Shares.PrepareAsync(replica, context.Attempt, share).ConfigureAwait(false);
        return prepared.Rejection is not null ? reply : new GrainReply
        {
            MessageType = reply.MessageType,
            Message = reply.Message,
            Transaction = new TransactionReport { Prepared = share, PreparedVersion = prepared.Version },
        };
    }

    /// <summary>Discards a share whose commit has not been proposed and never will be.</summary>
    public void Abort(TransactionShare share)
    {
        var step = AttemptCommit.ResolutionOf(share, commitMs: null);
        step.Key = share.Participants[0].Identity;
        node.NotifyLeader(step);
    }
}
