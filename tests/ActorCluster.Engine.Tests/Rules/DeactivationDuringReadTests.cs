namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A grain calls <c>DeactivateOnIdle</c> while one of its read-only calls is in progress.</summary>
public sealed class DeactivationDuringReadTests : RuleTest
{
    [Theory]
    [InlineData(nameof(IProbe.Plain))]
    [InlineData(nameof(IProbe.Reading))]
    [InlineData(nameof(IProbe.Interleaved))]
    [InlineData(nameof(IProbe.Transactional))]
    public void The_grain_still_serves_the_turn_that_its_read_waits_behind(string method) => Run(async () =>
    {
        var served = 0;
        var deactivate = Script(me => me.DeactivateOnIdle());
        var serve = Script(async me =>
        {
            await me.Delay(10);
            served++;
        });
        var blocker = Probe("b").Plain(Script(async me =>
        {
            await me.Delay(300);
            await me.Probe("a").Plain(deactivate);
            await CallAsync(me.Probe("a"), method, serve);
        }));

        await Task.WhenAll(blocker, Probe("a").Reading(Script(async me =>
        {
            await me.Delay(100);
            await me.Probe("b").Add(1);
        })));
        await Delay(100);

        Assert.Equal((1, 1), (served, await Probe("b").Balance()));
        Assert.Equal(["b"], await Client.ListGrains(ProbeGrain.KindName).Active().Select(grain => grain.Identity).ToListAsync());
    });

    [Theory]
    [InlineData(nameof(IProbe.Plain))]
    [InlineData(nameof(IProbe.Interleaved))]
    public void The_grain_still_serves_the_client_that_its_read_waits_for(string method) => Run(async () =>
    {
        var arrived = new TaskCompletionSource();
        var read = Probe("a").Reading(Script(async _ => await arrived.Task));
        await Delay(300);
        await Probe("a").Plain(Script(me => me.DeactivateOnIdle()));

        await Task.WhenAll(read, CallAsync(Probe("a"), method, Script(me =>
        {
            me.State.Cents++;
            arrived.SetResult();
        })));

        Assert.Equal(1, await Probe("a").Balance());
    });

    [Fact]
    public void A_call_during_a_short_read_goes_to_the_next_activation() => Run(async () =>
    {
        var instances = new HashSet<ProbeGrain>();
        var deactivate = Script(me =>
        {
            instances.Add(me);
            me.DeactivateOnIdle();
        });
        var read = Probe("a").Reading(Script(me => me.Delay(900)));
        await Delay(300);

        await Probe("a").Plain(deactivate);
        await Probe("a").Plain(deactivate);

        await read;
        Assert.Equal(2, instances.Count);
    });

    static Task CallAsync(IProbe probe, string method, int script) => method switch
    {
        nameof(IProbe.Reading) => probe.Reading(script),
        nameof(IProbe.Interleaved) => probe.Interleaved(script),
        nameof(IProbe.Transactional) => probe.Transactional(script),
        _ => probe.Plain(script),
    };
}
