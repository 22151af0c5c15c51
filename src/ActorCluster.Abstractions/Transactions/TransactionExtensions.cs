namespace ActorCluster;

/// <summary>Runs transactions that have no result.</summary>
public static class TransactionExtensions
{
    /// <summary>Runs a block whose grain calls and table items are atomic and strictly serializable. After a conflict, it runs again.</summary>
    /// <param name="grains">The client or the node.</param>
    /// <param name="block">The code of the transaction. It must await all its calls.</param>
    /// <param name="ct">Cancels the transaction before the caller's own timeout.</param>
    public static Task RunTransactionAsync(this IGrainCaller grains, Func<Task> block, CancellationToken ct = default) => grains.RunTransactionAsync(
        async () =>
        {
            await block();
            return true;
        },
        ct);
}
