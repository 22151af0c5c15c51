using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Transactions;

public interface ITurnstile : IGrain
{
    /// <summary>Takes 200 ms, and returns the number of passes.</summary>
    [Transaction]
    Task<int> Pass();
}

public sealed class TurnstileGrain(TimeProvider time) : Grain<ClerkState>, ITurnstile
{
    public async Task<int> Pass()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(200), time);
        return ++State.Count;
    }
}

/// <summary>Sends one grain more transactions than it can run at a time.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class GrainTransactionOverloadTests
{
    static readonly GrainSimulationOptions Calm = new() { Nodes = 1, Partitions = 1, Faults = [], IsNetworkReliable = true };

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_overloaded_grain_keeps_committing(bool inBlocks) => Run(async cluster =>
    {
        var outcomes = await PassAsync(cluster, inBlocks, count: 600, everyMs: 50);

        // These arrive during 10 s in which the queue is full, and the grain has time for 50.
        Assert.InRange(outcomes[300..500].Count(error => error is null), 35, 50);
        Assert.All(outcomes.OfType<Exception>(), error => Assert.IsAssignableFrom<RequestFailedException>(error));
    });

    [Fact]
    public void A_burst_that_fits_its_deadline_commits_completely() => Run(async cluster =>
        Assert.All(await PassAsync(cluster, inBlocks: false, count: 20, everyMs: 1), Assert.Null));

    static Task<Exception?[]> PassAsync(GrainCluster cluster, bool inBlocks, int count, int everyMs) =>
        Task.WhenAll(Enumerable.Range(0, count).Select(i => Record.ExceptionAsync(async () =>
        {
            await Task.Delay(TimeSpan.FromMilliseconds(i * everyMs), cluster.Time);
            var grains = cluster.Client();
            await (inBlocks ? grains.RunTransactionAsync(grains.Turnstile("a").Pass) : grains.Turnstile("a").Pass());
        })));

    static void Run(Func<GrainCluster, Task> scenario) =>
        GrainSimulation.Run(seed: 1, (time, _) => new GrainKinds().Add("turnstile", () => new TurnstileGrain(time)), scenario, Calm);
}
