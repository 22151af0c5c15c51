namespace ActorCluster.Membership.Tests;

public sealed class QuietClusterTests
{
    readonly QuietCluster _quiet = new();

    (long GossipMs, int TicksOf20) Rates => (_quiet.GossipIntervalMs(200), Enumerable.Range(0, 20).Count(_ => _quiet.TakesTick()));

    [Fact]
    public void The_rates_drop_only_after_the_cluster_has_stayed_settled()
    {
        _quiet.Observe(isSettled: true, 0);
        _quiet.Observe(isSettled: true, QuietCluster.AfterMs - 1);
        Assert.Equal((200, 20), Rates);

        _quiet.Observe(isSettled: true, QuietCluster.AfterMs);
        Assert.Equal((1000, 5), Rates);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_change_or_a_silent_member_restores_the_rates_and_restarts_the_wait(bool isChange)
    {
        BecomeQuiet();

        if (isChange) _quiet.Disturb();
        else _quiet.Observe(isSettled: false, QuietCluster.AfterMs + 1);
        Assert.Equal((200, 20), Rates);

        _quiet.Observe(isSettled: true, 3 * QuietCluster.AfterMs);
        Assert.Equal((200, 20), Rates);
    }

    [Theory]
    [InlineData(20, 100)]
    [InlineData(500, 1000)]
    [InlineData(3000, 3000)]
    public void Slowed_gossip_runs_at_least_once_a_second_unless_it_is_configured_slower(long configuredMs, long quietMs)
    {
        BecomeQuiet();

        Assert.Equal(quietMs, _quiet.GossipIntervalMs(configuredMs));
    }

    void BecomeQuiet()
    {
        _quiet.Observe(isSettled: true, 0);
        _quiet.Observe(isSettled: true, QuietCluster.AfterMs);
    }
}
