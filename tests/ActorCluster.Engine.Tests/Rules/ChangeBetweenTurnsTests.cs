namespace ActorCluster.Engine.Tests.Rules;

/// <summary>A suspended method can change its objects outside any turn, as it does after <c>ConfigureAwait(false)</c>.</summary>
public sealed class ChangeBetweenTurnsTests : RuleTest
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_next_turn_commits_the_change(bool isStream) => Run(async () =>
    {
        var script = Script(ChangeLater);
        if (isStream) await Probe("a").Streaming(script).ToListAsync();
        else await Probe("a").Interleaved(script);
        Assert.Equal(1, await Probe("a").Balance());
    });

    [Theory]
    [InlineData(100, 1)]
    [InlineData(300, 0)]
    public void The_method_fails_only_if_a_failed_turn_has_undone_the_change(int failsAtMs, int expected) => Run(async () =>
    {
        await Probe("a").Add(0);
        var suspended = Record.ExceptionAsync(() => Probe("a").Interleaved(Script(ChangeLater)));
        await Delay(failsAtMs);
        await Assert.ThrowsAnyAsync<Exception>(() => Probe("a").Plain(Script(me => throw new TimeoutException($"{me.State.Cents += 10}"))));

        Assert.Equal(expected == 0, await suspended is not null);
        Assert.Equal(expected, await Probe("a").Balance());
    });

    static async Task ChangeLater(ProbeGrain me)
    {
        var state = me.State;
        await me.Delay(200).ConfigureAwait(false);
        state.Cents++;
        await me.Delay(200).ConfigureAwait(false);
    }
}
