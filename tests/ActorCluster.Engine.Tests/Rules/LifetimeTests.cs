using ActorCluster.Grains.Actors;

namespace ActorCluster.Engine.Tests.Rules;

/// <summary>Tests timers with delegates, the methods that shorten and extend an activation, and the list of active grains.</summary>
public sealed class LifetimeTests : RuleTest
{
    [Fact]
    public void A_tick_is_a_turn_and_a_failed_one_is_rolled_back() => Run(async () =>
    {
        var ticks = 0;
        IDisposable? timer = null;
        await Probe("a").Plain(Script(me => timer = me.StartTicks(100, async () =>
        {
            var before = me.State.Cents;
            await me.Delay(50);
            me.State.Cents = before + 1;
            if (++ticks == 4) timer?.Dispose();
            Assert.NotEqual(2, ticks);
        })));
        await Delay(120);
        await Probe("a").Add(100);
        await Delay(2000);

        Assert.Equal((4, 103), (ticks, await Probe("a").Balance()));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Each_call_that_requests_it_is_the_last_of_its_activation(bool isBatched) => Run(async () =>
    {
        var instances = new HashSet<ProbeGrain>();
        var script = Script(me =>
        {
            Assert.True(instances.Add(me));
            me.State.Cents++;
            me.DeactivateOnIdle();
        });

        await InParallel(5, _ => isBatched ? Probe("a").Batched(script) : Probe("a").Plain(script));

        Assert.Equal(5, await Probe("a").Balance());
    });

    [Fact]
    public void A_read_a_failed_call_a_transaction_and_a_tick_can_request_it() => Run(async () =>
    {
        var end = Script(me => me.DeactivateOnIdle());
        var endAndFail = Script(me =>
        {
            me.DeactivateOnIdle();
            Assert.Fail();
        });
        Func<Task>[] requests =
        [
            () => Probe("a").Reading(end),
            () => Probe("a").Interleaved(end),
            () => Probe("a").Transactional(end),
            () => Assert.ThrowsAsync<GrainCallException>(() => Probe("a").Plain(endAndFail)),
            () => Probe("a").Plain(Script(me => me.StartTick(10, me.DeactivateOnIdle))),
        ];
        foreach (var request in requests)
        {
            await Probe("a").Balance();
            Assert.Equal(["a"], await ActiveAsync());
            await request();
            await Delay(100);
            Assert.Empty(await ActiveAsync());
        }
    });

    [Fact]
    public void A_delay_keeps_an_idle_grain_until_it_ends_or_is_canceled()
    {
        ProbeOptions = new() { Idle = TimeSpan.FromSeconds(1) };
        Run(async () =>
        {
            await DelayAsync("canceled", Timeout.InfiniteTimeSpan);
            await DelayAsync("canceled", TimeSpan.Zero);
            await DelayAsync("delayed", TimeSpan.FromSeconds(10));
            await DelayAsync("forever", Timeout.InfiniteTimeSpan);

            await Delay(9_000);
            Assert.Equal(["delayed", "forever"], await ActiveAsync());
            await Delay(2_000);
            Assert.Equal(["forever"], await ActiveAsync());
        });

        Task DelayAsync(string identity, TimeSpan delay) => Probe(identity).Plain(Script(me => me.DelayDeactivation(delay)));
    }

    [Fact]
    public void Active_grains_are_listed_in_pages_across_nodes_although_none_is_stored()
    {
        Options = Options with { Nodes = 3 };
        Run(async () =>
        {
            var identities = Enumerable.Range(0, 150).Select(i => $"{i:000}").ToList();
            await InParallel(identities.Count, i => Probe(identities[i]).Balance());
            var all = Client.ListGrains(ProbeGrain.KindName);

            Assert.Equal(identities, await ActiveAsync());
            Assert.Equal(identities[..7], (await all.Active().ToPageAsync(7)).Items.Select(grain => grain.Identity));
            Assert.Equal((0, 50), (await all.CountAsync(), await all.Active().WithPrefix("1").CountAsync()));
            await Assert.ThrowsAsync<GrainCallException>(() => all.Active().Where("Cents = 0").AllowScan().CountAsync());
            var withStates = await Assert.ThrowsAsync<GrainCallException>(() => all.Active().WithState().ToPageAsync());
            Assert.Contains("the request for states", withStates.Message, StringComparison.Ordinal);
        });
    }

    ValueTask<List<string>> ActiveAsync() => Client.ListGrains(ProbeGrain.KindName).Active().Select(grain => grain.Identity).ToListAsync();
}
