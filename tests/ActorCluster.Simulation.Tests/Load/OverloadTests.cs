using ActorCluster.Simulation.Tests.Rules;
using ActorCluster.Protocol;

namespace ActorCluster.Simulation.Tests.Load;

/// <summary>A caller whose deadline passes can distinguish an overloaded grain from a slow handler.</summary>
public sealed class OverloadTests : RuleTest
{
    [Theory]
    [InlineData(200, 100, ErrorCode.Overloaded)]
    [InlineData(1, 8_000, ErrorCode.None)]
    public void A_call_that_times_out_in_a_long_queue_reports_the_overload(int calls, int handlerMs, ErrorCode cause) => Run(async () =>
    {
        var work = Script(me => me.Delay(handlerMs));
        var results = await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => Record.ExceptionAsync(() => Probe("hot").Plain(work))));
        var failures = results.OfType<RequestFailedException>().Select(failure => (failure.Error, failure.Cause));
        Assert.Equal([(ErrorCode.DeadlineExceeded, cause)], failures.Distinct());
    });

    [Fact]
    public void The_overload_of_a_grain_reaches_the_callers_of_the_grains_that_wait_for_it() => Run(async () =>
    {
        var work = Script(me => me.Delay(200));
        var relay = Script(me => me.Probe("hot").Plain(work));
        var results = await Task.WhenAll(Enumerable.Range(0, 100).Select(i => Record.ExceptionAsync(() => Probe($"g{i}").Plain(relay))));
        Assert.Equal([ErrorCode.Overloaded], results.OfType<RequestFailedException>().Select(failure => failure.Cause).Distinct());
    });
}
