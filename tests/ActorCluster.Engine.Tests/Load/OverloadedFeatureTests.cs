using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Load;

public interface IResizer : IGrain
{
    Task Resize(int milliseconds);
}

public sealed class ResizerGrain(Func<int, Task> delay) : InMemoryGrain, IResizer
{
    public Task Resize(int milliseconds) => delay(milliseconds);
}

public interface ITeller : IGrain
{
    [AtMostOnce]
    Task Charge(int milliseconds);
}

public sealed class TellerGrain(Func<int, Task> delay) : Grain<Money>, ITeller
{
    public Task Charge(int milliseconds) => delay(milliseconds);
}

/// <summary>Three times the capacity of a grain leaves most of its throughput, however it is called.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class OverloadedFeatureTests : RuleTest
{
    const int HandlerMs = 200;
    const int OnsetMs = 6_000, MeasuredMs = 12_000;

    [Theory]
    [InlineData(0, false)]
    [InlineData(1, false)]
    [InlineData(0, true)]
    public void Stateless_workers_keep_their_throughput(int applicationNodes, bool isLocal)
    {
        const int Workers = 2;
        Options = Options with { ApplicationNodes = applicationNodes };
        Run(kinds => kinds.Add("resizer", () => new ResizerGrain(Delay), new GrainKindOptions { Workers = Workers }), async () =>
        {
            var caller = isLocal ? Cluster.Run.Running(Cluster.Run.Nodes[0])!.Grains : Client;
            Assert.InRange(await ShareOfCapacityAsync(() => caller.Resizer("w").Resize(Workers * HandlerMs)), 0.9, 1.1);
        });
    }

    [Fact]
    public void A_grain_behind_a_filter_keeps_its_throughput() => Run(kinds => kinds.AddFilter(new EmptyFilter()), async () =>
    {
        var work = Script(me => me.Delay(5 * HandlerMs));
        Assert.InRange(await ShareOfCapacityAsync(() => Probe("hot").Plain(work), 5 * HandlerMs), 0.9, 1.1);
    });

    [Fact]
    public void A_method_that_runs_at_most_once_keeps_its_throughput() => Run(kinds => kinds.Add("teller", () => new TellerGrain(Delay)), async () =>
        Assert.InRange(await ShareOfCapacityAsync(() => Client.Teller("hot").Charge(5 * HandlerMs), 5 * HandlerMs), 0.9, 1.1));

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Callers_that_cancel_after_a_time_keep_most_of_the_throughput(bool handlerObeys) => Run(async () =>
    {
        var work = Script(me => me.Delay(HandlerMs, handlerObeys ? Turn.Current!.Deadline : default));
        Assert.InRange(await ShareOfCapacityAsync(CallAsync), 0.5, 1.1);

        async Task CallAsync()
        {
            using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1), Cluster.Time);
            await Probe("hot").Cancelable(work, timeout.Token);
        }
    });

    [Fact]
    public void One_canceled_call_leaves_the_order_of_a_long_queue() => Run(async () =>
    {
        List<int> order = [];
        await Probe("hot").Balance();
        using var impatient = new CancellationTokenSource(TimeSpan.FromMilliseconds(5.5 * HandlerMs), Cluster.Time);
        List<Task<Exception?>> calls = [];
        foreach (var number in Enumerable.Range(0, 15))
        {
            var work = Script(me =>
            {
                order.Add(number);
                return me.Delay(HandlerMs);
            });
            calls.Add(Record.ExceptionAsync(() => Probe("hot").Cancelable(work, number == 5 ? impatient.Token : default)));
            await Delay(10);
        }

        Assert.Single(await Task.WhenAll(calls), failure => failure is not null);
        Assert.Equal(Enumerable.Range(0, 15), order);
    });

    [Theory]
    [InlineData(true, OutcomeKind.Unknown)]
    [InlineData(false, OutcomeKind.NotExecuted)]
    public void A_stream_whose_pull_is_rejected_after_a_change_does_not_claim_that_nothing_happened(bool changes, OutcomeKind outcome)
    {
        ProbeOptions = new GrainKindOptions { MaxWaiting = 1, WhenFull = WhenFull.DropOldest };
        Run(async () =>
        {
            var iterator = Script(async me =>
            {
                if (changes) me.State.Cents++;
                await me.Delay(HandlerMs);
            });
            await Probe("a").Balance();
            var reading = Record.ExceptionAsync(async () => await Probe("a").Streaming(iterator).ToListAsync());

            // The second pull waits behind a slow call, until another call takes its place.
            await Delay(HandlerMs / 2);
            var slow = Probe("a").Plain(Script(me => me.Delay(4 * HandlerMs)));
            await Delay(2 * HandlerMs);
            await Task.WhenAll(slow, Record.ExceptionAsync(() => Probe("a").Add(0)));

            Assert.Equal((changes ? 1 : 0, outcome), (await Probe("a").Balance(), RequestFailedException.Find(await reading)?.Outcome));
        });
    }

    /// <summary>Starts three calls in the time that one takes, and compares the successes after the onset with the capacity.</summary>
    async Task<double> ShareOfCapacityAsync(Func<Task> call, int callMs = HandlerMs)
    {
        var succeeded = 0;
        var onset = await OfferAsync(CountAsync, everyMs: callMs / 3, OnsetMs);
        var before = succeeded;
        var spike = await OfferAsync(CountAsync, everyMs: callMs / 3, MeasuredMs);
        var share = (double)(succeeded - before) * callMs / MeasuredMs;
        await Task.WhenAll(onset.Concat(spike));
        return share;

        async Task CountAsync()
        {
            await call();
            succeeded++;
        }
    }

    sealed class EmptyFilter : IIncomingGrainFilter
    {
        public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) => next();
    }
}
