using ActorCluster.Calls;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Grains.Features.Transactions;

/// <summary>Sends and executes the steps that use a leader's <see cref="ItemReservations"/>. This class is thread-safe.</summary>
sealed class ReservationService(NodeTransactions node)
{
    /// <summary>How long one step waits. Between steps, an attempt notices that an older one has aborted it.</summary>
    static readonly TimeSpan StepWaits = TimeSpan.FromMilliseconds(100);

    ItemReservations Local => node.Context.State.Reservations;

    /// <summary>Waits until an attempt has the only item of its context.</summary>
    public async ValueTask<Failure?> ReserveAsync(TransactionContext context, long expiresMs)
    {
        var step = new CommitRequest { Key = TransactionRows.RouteOf(context.Items[0].Route), Attempt = context.Attempt, Reserve = context };
        while (node.Context.NowMs < expiresMs && !node.Attempts.IsAborted(context.Attempt))
        {
            var reply = await node.FindLeaderAndCallAsync(step, node.Caller.AttemptTimeout, node.StepDeadline).ConfigureAwait(false);
            await node.YieldAsync();
            if (!reply.Queued) return reply.Rejection;
        }

        return Reserved();
    }

    /// <summary>Ends a reservation. If the message is lost, the reservation expires.</summary>
    public void Release(ulong attempt, TransactionItem item) => _ = node.CallLeaderAsync(
        new CommitRequest { Key = TransactionRows.RouteOf(item.Route), Attempt = attempt, Release = new() { Table = item.Table, Key = item.Key } });

    /// <summary>Returns a conflict if another attempt has reserved one of the items on this node.</summary>
    public Failure? Check(ulong attempt, IEnumerable<TransactionItem> items)
    {
        if (!Local.HasAny) return null;
        foreach (var item in items)
            if (Local.IsReservedByOther(NameOf(item), attempt)) return Reserved();
        return null;
    }

    public async ValueTask<CommitReply> ExecuteAsync(PartitionReplica replica, CommitRequest step)
    {
        if (step.Reserve is not { } context)
        {
            Local.Release(NameOf(step.Release), step.Attempt);
            return new CommitReply();
        }

        var expiry = node.Context.Deadlines.After(TimeSpan.FromMilliseconds(context.PatienceMs));
        var granted = Local.ReserveAsync(NameOf(context.Items[0]), step.Attempt, context.BeganTicks, expiry);
        await granted.WaitAsync(node.Context.Deadlines.After(StepWaits)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!granted.IsCompleted) return new CommitReply { Queued = true };
        // A read could miss the writes that are proposed already. They have been applied when this empty command has.
        var (_, failure, _) = await node.Shares.ProposeAsync(replica, new TransactionCommand { Resolve = new Resolutions() }).ConfigureAwait(false);
        return new CommitReply { Failure = failure };
    }

    static ItemName NameOf(TransactionItem item) => new(item.Table.Id, item.Key);

    static Failure Reserved() => TransactionFailures.Conflict("another transaction has reserved one of its table items");
}
