using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Supplies the times that a transaction's coordinator has left out, for a leader that is about to propose the command. A node that finishes
/// another caller's transaction sends no times. It is safe to call from any thread.
/// </summary>
sealed class CommitTimes(TableCaller tables)
{
    /// <summary>Adds the missing times to a command that decides or resolves commits. The caller's request is not changed.</summary>
    /// <returns>Null, or the reason why a time is not available now.</returns>
    public async ValueTask<Failure?> CompleteAsync(TableCommand command, CancellationToken ct)
    {
        try
        {
            if (command.Decide is { Commit: true, EarliestMs: 0, Routes.Count: > 0 } decide)
            {
                var clocks = await Task.WhenAll(decide.Routes.Select(route => AskAsync(route, null, ct)));
                command.Decide = new DecideTransaction(decide) { EarliestMs = clocks.Max(state => state.ClockMs) };
            }
            else if (command.Resolve is { } resolve && resolve.Transactions.Any(IsUndated))
            {
                command.Resolve = resolve.Clone();
                await Task.WhenAll(command.Resolve.Transactions.Where(IsUndated).Select(async resolved =>
                    resolved.CommitMs = (await AskAsync(resolved.Transaction.Home, resolved.Transaction, ct)).CommitMs));
            }

            return null;
        }
        catch (TableCallException e)
        {
            return Failures.NotExecuted(ErrorCode.NoQuorum, $"the commit time of a transaction is not available: {e.Failure.Message}");
        }
    }

    static bool IsUndated(ResolvedTransaction resolved) => resolved is { Commit: true, CommitMs: 0 };

    async Task<TransactionState> AskAsync(ulong route, TransactionId? transaction, CancellationToken ct)
    {
        var request = new TableRequest { AskTransaction = new AskTransaction { Transaction = transaction } };
        return TableCaller.ResultOf(await tables.AskAsync(new TableCaller.Place(TableKeys.RouteOf(route)), Effect.None, request, ct)).Transaction;
    }
}
