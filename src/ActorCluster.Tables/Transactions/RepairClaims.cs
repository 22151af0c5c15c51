using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Claim = ActorCluster.Protocol.Tables.TableRequest.RequestOneofCase;

namespace ActorCluster.Tables.Calls;

/// <summary>
/// Verifies the content of repair requests: a table's definition, or the outcome of transactions. A reader sends these to partitions that lack the
/// information, and must not be able to send them anything else.
/// </summary>
sealed class RepairClaims(TableCaller tables)
{
    const int PageSize = 100;

    /// <returns>Whether the claims are true. Also false if they cannot be verified now or the request is not a repair.</returns>
    public async Task<bool> AreTrueAsync(TableRequest request, CancellationToken ct)
    {
        try
        {
            return request.RequestCase switch
            {
                Claim.Define => await IsInCatalogAsync(request.Define, ct),
                Claim.Resolve =>
                    (await Task.WhenAll(request.Resolve.Transactions.Select(resolved => HasEndedSoAsync(resolved, ct)))).All(isTrue => isTrue),
                _ => false,
            };
        }
        catch (TableCallException)
        {
            return false;
        }
    }

    async Task<bool> IsInCatalogAsync(TableDefinition definition, CancellationToken ct)
    {
        var after = "";
        while (true)
        {
            var page = await tables.ListCatalogAsync(after, PageSize, ct);
            if (page.Any(found => definition.Equals(found.Entry.Definition))) return true;
            if (page.Count < PageSize) return false;
            after = page[^1].Entry.Name;
        }
    }

    async Task<bool> HasEndedSoAsync(ResolvedTransaction resolved, CancellationToken ct)
    {
        var ask = new TableRequest { AskTransaction = new AskTransaction { Transaction = resolved.Transaction } };
        var home = new TableCaller.Place(TableKeys.RouteOf(resolved.Transaction.Home));
        var state = TableCaller.ResultOf(await tables.AskAsync(home, Effect.None, ask, ct)).Transaction;
        return state.Standing != TransactionStanding.Undecided && resolved.Commit == (state.Standing == TransactionStanding.Committed)
            && (resolved.CommitMs == 0 || resolved.CommitMs == state.CommitMs);
    }
}
