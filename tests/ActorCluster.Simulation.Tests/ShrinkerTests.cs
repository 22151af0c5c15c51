using ActorCluster.Simulation.Groups;
using Xunit.Abstractions;

namespace ActorCluster.Simulation.Tests;

[Trait(Suite.Name, Suite.Full)]
public sealed class ShrinkerTests(ITestOutputHelper output)
{
    [Theory]
    [InlineData(InjectedFault.AcknowledgeBeforeSync)]
    [InlineData(InjectedFault.NoSessionDeduplication)]
    [InlineData(InjectedFault.LogReleasedBeforeSnapshot)]
    internal void A_failing_run_shrinks_to_a_smaller_replayable_one_with_the_same_failure(InjectedFault fault)
    {
        var failed = Enumerable.Range(1, 400).Select(seed => GroupSimulation.Run(SwarmOptions.Draw((ulong)seed) with { Fault = fault })).First(
            r => !r.Ok);
        var shrunk = Shrinker.Shrink(failed, maxRuns: 150);
        output.WriteLine(
            $"{failed.Steps} steps: {failed.Options}\n{shrunk.Steps} steps: "
                + $"{shrunk.Options}\n{shrunk.ReplayCommand}\n{shrunk.Failure!.Split('\n')[0]}");

        Assert.Equal(Shrinker.KindOf(failed), Shrinker.KindOf(shrunk));
        Assert.True(Size(shrunk.Options) < Size(failed.Options) && shrunk.Steps <= failed.Steps);
        var options = shrunk.ReplayCommand.Split('\'')[1];
        var replayed = GroupSimulation.Run(SwarmOptions.FromJson(options));
        Assert.Equal((shrunk.TraceHash, shrunk.Failure), (replayed.TraceHash, replayed.Failure));
    }

    /// <summary>Estimates how much a developer has to read to understand a run.</summary>
    static long Size(SwarmOptions options) =>
        options.Moves.Count + options.Nodes + options.Groups + (options.Clients * options.OperationsPerClient) + options.Keys
            + (options.SafetyMicros / 1_000_000);
}
