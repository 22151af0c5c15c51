using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>A delayed step must not make a transaction look younger than an erasure, because it could then create the grain again.</summary>
public sealed class ErasureFenceTests
{
    static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(50);

    [Fact]
    public void A_first_step_that_waits_for_a_leader_is_rejected() => Run(async cluster =>
    {
        var erased = new TaskCompletionSource();
        var transaction = cluster.Client().RunTransactionAsync(async () =>
        {
            await erased.Task;
            await cluster.Client().Purse("ann").Add(1);
        });
        await EraseAsync(cluster);

        var restart = cluster.FailLeaderAsync("ann");
        erased.SetResult();

        await ExpectRejectionAsync(transaction);
        await restart;
    });

    [Fact]
    public void A_later_attempt_whose_first_step_waits_in_a_paused_node_is_rejected() => Run(async cluster =>
    {
        var (attempts, called, restarted) = (0, new TaskCompletionSource(), new TaskCompletionSource());
        var transaction = cluster.Client().RunTransactionAsync(async () =>
        {
            if (++attempts == 2) _ = PauseAsync(cluster);
            await cluster.Client().Purse("bob").Add(1);
            called.TrySetResult();
            await restarted.Task;
            await cluster.Client().Purse("ann").Add(1);
        });
        await called.Task;
        await EraseAsync(cluster);

        await cluster.FailLeaderAsync("ann");
        restarted.SetResult();

        await ExpectRejectionAsync(transaction);
        Assert.Equal(2, attempts);
    });

    static async Task EraseAsync(GrainCluster cluster)
    {
        await Task.Delay(Gap, cluster.Time);
        await cluster.Repair().EraseAsync(new() { Identity = "ann", Kinds = { "purse" } });
    }

    static async Task PauseAsync(GrainCluster cluster)
    {
        cluster.Run.Nodes[0].Pause();
        await Task.Delay(4 * Gap, cluster.Time);
        cluster.Run.Nodes[0].Resume();
    }

    static async Task ExpectRejectionAsync(Task transaction) =>
        Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => transaction)).Error);

    static void Run(Func<GrainCluster, Task> scenario) => GrainSimulation.Run(
        seed: 1,
        _ => new GrainKinds().Add<PurseGrain>("purse"),
        async cluster =>
        {
            await cluster.Client().Purse("ann").Add(1); // This waits for the first election, and opens the session.
            await scenario(cluster);
        },
        new() { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true });
}
