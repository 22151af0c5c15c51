using ActorCluster.Protocol;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Cluster.Tests;

public sealed class ContendedRepairTests
{
    [Fact]
    public async Task A_grain_that_transactions_lock_without_a_pause_can_be_repaired()
    {
        await using var cluster = await new ClusterBuilder().Kinds(kinds => kinds.Add<PurseGrain>("purse")).StartAsync();
        var node = cluster.Nodes[0];
        await node.Grains.Purse("shop").Append(1);
        var busy = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var repaired = RepairAsync();
        // Only a payer in another partition needs a lock. The top bit of the hash selects a half of the keyspace.
        var payers = Enumerable.Range(0, 100).Select(i => $"{i}").Where(name => (StableHash.Of(name) ^ StableHash.Of("shop")) >> 63 == 1);

        await Task.WhenAll(payers.Take(12).Select(async name =>
        {
            for (var paid = 0; !repaired.IsCompleted; paid++)
            {
                await node.Grains.Purse(name).Pay("shop", paid % 2 == 0 ? 1 : -1);
                if (paid == 5) busy.TrySetResult();
            }
        }));

        await repaired;
        Assert.Empty(await node.Grains.Purse("shop").Values());

        async Task RepairAsync()
        {
            await busy.Task.WaitAsync(WaitTimeout);
            using var patience = new CancellationTokenSource(WaitTimeout);
            await node.Repair.DeleteStateAsync("purse", "shop", ifVersion: null, patience.Token);
        }
    }
}
