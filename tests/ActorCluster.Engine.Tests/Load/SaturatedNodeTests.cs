using ActorCluster.Engine.Tests.Rules;

namespace ActorCluster.Engine.Tests.Load;

public enum HandlerShape { Computes, YieldsFirst, QueriesFirst, AwaitsOften, CallsAnotherGrain, Reentrant }

/// <summary>A node whose thread is the bottleneck keeps completing calls, whatever their handlers await.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class SaturatedNodeTests : RuleTest
{
    const int ComputeMs = 100;
    const int Grains = 600;

    public SaturatedNodeTests() => Options = Options with { Nodes = 1, ApplicationNodes = 1 };

    public static IEnumerable<object[]> Spikes(int load) => from shape in Enum.GetValues<HandlerShape>() select new object[] { shape, load };

    [Theory]
    [MemberData(nameof(Spikes), 10)]
    [Trait(Suite.Name, Suite.Full)]
    public void A_saturated_node_recovers_from_a_higher_spike(HandlerShape shape, int load) =>
        A_saturated_node_keeps_its_throughput_and_recovers(shape, load);

    [Theory]
    [MemberData(nameof(Spikes), 3)]
    public void A_saturated_node_keeps_its_throughput_and_recovers(HandlerShape shape, int load) => Run(async () =>
    {
        const int MeasuredMs = 10_000;
        var work = ScriptOf(shape);
        await Probe("first").Balance();
        var (started, succeeded) = (0, 0);

        // Any queue serves its first calls in time, so they are not counted.
        var onset = await OfferAsync(CallAsync, everyMs: ComputeMs / load, forMs: 5_000);
        succeeded = 0;
        var spike = await OfferAsync(CallAsync, everyMs: ComputeMs / load, MeasuredMs);
        Assert.InRange(succeeded, 0.8 * MeasuredMs / ComputeMs, started);

        var recovery = await OfferAsync(CallAsync, everyMs: 2 * ComputeMs, forMs: 5_000);
        var normal = await OfferAsync(CallAsync, everyMs: 2 * ComputeMs, forMs: 3_000);
        Assert.All(await Task.WhenAll(normal), Assert.Null);
        await Task.WhenAll([.. onset, .. spike, .. recovery]);

        async Task CallAsync()
        {
            var grain = Probe($"g{started++ % Grains}");
            await (shape == HandlerShape.Reentrant ? grain.Interleaved(work) : grain.Plain(work));
            succeeded++;
        }
    });

    [Fact]
    public void Calls_that_only_wait_run_together_after_the_threads_were_behind() => Run(async () =>
    {
        var (block, wait) = (Script(_ => Compute(1_000)), Script(me => me.Delay(2_000)));
        await InParallel(200, i => Probe($"g{i}").Balance());

        var blocking = Probe("blocking").Plain(block);
        await Delay(100);
        await InParallel(200, i => Probe($"g{i}").Plain(wait));
        await blocking;
    });

    int ScriptOf(HandlerShape shape)
    {
        var compute = Script(_ => Compute(ComputeMs));
        var callees = 0;
        return shape switch
        {
            HandlerShape.Computes => compute,
            HandlerShape.CallsAnotherGrain => Script(me => me.Probe($"callee{callees++ % Grains}").Plain(compute)),
            HandlerShape.QueriesFirst => AfterAwaits(count: 1, awaitMs: 100),
            HandlerShape.AwaitsOften => AfterAwaits(count: 5, awaitMs: 10),
            _ => AfterAwaits(count: 1, awaitMs: 1),
        };

        int AfterAwaits(int count, int awaitMs) => Script(async me =>
        {
            for (var i = 0; i < count; i++)
            {
                await me.Delay(awaitMs);
                await Compute(ComputeMs / count);
            }
        });
    }

    Task Compute(int ms)
    {
        Cluster.Run.Applications[0]!.Thread.Compute(ms * 1000L);
        return Task.CompletedTask;
    }
}
