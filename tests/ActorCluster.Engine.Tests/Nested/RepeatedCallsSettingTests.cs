using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol;

namespace ActorCluster.Engine.Tests.Nested;

public interface IScorer : IGrain
{
    Task Publish();

    [Repeatable]
    Task Refresh();
}

/// <summary>With <c>AllowRepeatedCalls</c>, all calls of a kind count as <c>[Repeatable]</c>.</summary>
public sealed class RepeatedCallsSettingTests : FailoverTest
{
    [Theory]
    [InlineData(false, null, false)]
    [InlineData(true, null, true)]
    [InlineData(false, true, true)]
    [InlineData(true, false, false)]
    public void The_option_of_the_kind_overrides_that_of_the_node(bool ofNode, bool? ofKind, bool repeats)
    {
        Allow(ofNode, ofKind);
        Run(async () =>
        {
            var publish = Script(PublishAsync);
            await Schedule(Trigger.Send, a => a.Plain(publish));
            Assert.Equal(repeats ? (3, 1, 0) : (1, 1, 1), (await SettledAsync("b"), await Probe("card").Balance(), Cluster.DeadLetters.Count));
            Assert.Equal(!repeats, Faults.Contains("was not repeated", StringComparison.Ordinal));
        });
    }

    [Fact]
    public void The_rejection_names_its_causes_and_remedies() => Run(async () =>
    {
        var rejection = await Assert.ThrowsAnyAsync<RequestFailedException>(() => Probe("a").Plain(Script(PublishAsync)));
        Assert.Matches(@"own state, a fetched value.*Use Send.*\[Repeatable].*AllowRepeatedCalls", rejection.Message);
    });

    [Fact]
    public void A_strict_callee_stays_strict_about_its_own_calls()
    {
        Allow(ofNode: true, ofKind: null);
        Run(kinds => kinds.Add("scorer", () => new StrictScorerGrain(PublishAsync)), async () =>
        {
            await AssertUnknownAsync("other values", Probe("outer").Plain(Script(me => me.Grains.Scorer("a").Publish())));
            Assert.Equal(1, await SettledAsync("b"));
        });
    }

    [Fact]
    public void A_message_whose_second_run_overtakes_a_call_starts_again()
    {
        Allow(ofNode: false, ofKind: true);
        Run(async () =>
        {
            var clear = Script(me => me.State.Cents = 0);
            var clearB = Script(me => me.Probe("b").Plain(clear));
            var refill = Script(async me =>
            {
                await me.Probe("c").Plain(clearB);
                await me.Probe("b").Add(5);
                await CrashOnce();
            });
            await Schedule(Trigger.Send, a => a.Plain(refill));
            Assert.Equal((5, 0), (await SettledAsync("b"), Cluster.DeadLetters.Count));
            Assert.Contains("has changed something before", Faults, StringComparison.Ordinal);
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_message_that_has_compensated_starts_again(bool isRepeatable)
    {
        var attempts = 0;
        Allow(ofNode: false, ofKind: !isRepeatable);
        Run(kinds => kinds.Add("scorer", () => new StrictScorerGrain(BuyAsync)), async () =>
        {
            var buy = Script(me => BuyAsync(me.Grains));
            await Probe("sender").Plain(Script(me => me.Send(to => _ = isRepeatable ? to.Scorer("a").Refresh() : to.Probe("a").Plain(buy))));
            Assert.Equal((3, 2, 1), (await SettledAsync("card"), await Probe("refunds").Balance(), await Probe("stock").Balance()));
            Assert.Empty(Cluster.DeadLetters);
        });

        async Task BuyAsync(IGrainCaller grains)
        {
            await grains.Probe("card").Add(1);
            try
            {
                await grains.Probe("stock", ++attempts < 3 ? "next-release" : ProbeGrain.KindName).Add(1);
            }
            catch (RequestFailedException)
            {
                await grains.Probe("refunds").Add(1);
                throw;
            }
        }
    }

    [Fact]
    public void A_message_that_has_not_compensated_still_gets_its_first_replies()
    {
        var attempts = 0;
        Allow(ofNode: true, ofKind: null);
        Run(async () =>
        {
            var buy = Script(async me =>
            {
                await me.Probe("card").Add(1);
                await me.Grains.Probe("stock", ++attempts < 3 ? "next-release" : ProbeGrain.KindName).Add(1);
            });
            await Schedule(Trigger.Send, a => a.Plain(buy));
            Assert.Equal((1, 1), (await SettledAsync("card"), await Probe("stock").Balance()));
        });
    }

    void Allow(bool ofNode, bool? ofKind)
    {
        Options = Options with { Grains = Options.Grains with { AllowRepeatedCalls = ofNode } };
        ProbeOptions = new GrainKindOptions { AllowRepeatedCalls = ofKind };
    }

    Task PublishAsync(ProbeGrain me) => PublishAsync(me.Grains);

    async Task PublishAsync(IGrainCaller grains)
    {
        await grains.Probe("card").Add(1);
        await grains.Probe("b").Add(1 + Runs);
        await CrashOnce();
    }

    [KindOptions(AllowRepeatedCalls = false)]
    sealed class StrictScorerGrain(Func<IGrainCaller, Task> body) : Grain<Money>, IScorer
    {
        public Task Publish() => body(Grains);

        public Task Refresh() => body(Grains);
    }
}
