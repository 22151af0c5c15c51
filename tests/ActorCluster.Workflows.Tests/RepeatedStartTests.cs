using ActorCluster.Protocol;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Workflows.Tests;

public sealed class RepeatedStartTests
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Only_the_order_of_dictionaries_and_sets_may_differ(bool continues)
    {
        using var test = GrainTest.OfKinds((kinds, _) => kinds.AddWorkflows(() => new Packing()));
        var run = test.Workflow<Packing>("a");
        var first = new Parcel(new() { ["a"] = 1, ["b"] = 2 }, ["x", "y"], [1, 2], continues);
        await run.StartAsync(first);
        await run.GetResultAsync();

        await run.StartAsync(first with { Counts = new() { ["b"] = 2, ["a"] = 1 }, Tags = ["y", "x"] });

        Parcel[] others = [first with { Counts = new() { ["a"] = 2, ["b"] = 1 } }, first with { Tags = ["x"] }, first with { Route = [2, 1] }];
        foreach (var other in others)
            Assert.Equal(ErrorCode.Refused, (await Assert.ThrowsAnyAsync<RequestFailedException>(() => run.StartAsync(other))).Error);
    }

    public sealed record Parcel(Dictionary<string, int> Counts, HashSet<string> Tags, int[] Route, bool Continues);

    [Workflow("packing")]
    sealed class Packing : Workflow<Parcel, int>
    {
        public override Task<int> RunAsync(WorkflowContext flow, Parcel input) =>
            input.Continues ? flow.ContinueAsNew(this, input with { Continues = false }) : Task.FromResult(0);
    }
}
