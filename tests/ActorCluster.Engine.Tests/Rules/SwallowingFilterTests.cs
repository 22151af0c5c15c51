using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public sealed class SwallowingFilterTests : RuleTest
{
    [Fact]
    public void The_failure_names_the_exception_that_a_filter_has_swallowed() => Run(kinds => kinds.AddFilter(new Swallowing()), async () =>
    {
        var script = Script(_ => Task.FromException(new FormatException("The number is wrong.")));

        var failure = await Assert.ThrowsAnyAsync<Exception>(() => Probe("a").Plain(script));

        Assert.Contains("caught an exception", failure.Message, StringComparison.Ordinal);
        Assert.Contains("FormatException: The number is wrong.", failure.Message, StringComparison.Ordinal);
    });

    sealed class Swallowing : IIncomingGrainFilter
    {
        public bool Covers(string kind) => kind == ProbeGrain.KindName;

        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => Record.ExceptionAsync(next);
    }
}
