using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Features;

[Trait(Suite.Name, Suite.Full)]
public sealed class ExpirySimulationTests : FeatureTest
{
    const int IdleGrains = 6;

    static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(8);

    [Fact]
    public void Only_grains_that_were_idle_for_their_time_to_live_are_deleted()
    {
        var options = new GrainKindOptions { TimeToLive = TimeToLive, Idle = TimeSpan.FromMilliseconds(500) };
        var coverage = Check(time => new GrainKinds().Add(Kind, () => new ProbeGrain([SetReminder], time), options), async () =>
        {
            await RetryAsync(() => Cluster.Client().Probe("reminded").Plain(0));
            await AddOnceAsync("read", 7, "first");
            var expiries = Task.WhenAll(Enumerable.Range(0, IdleGrains).Select(ExpireAsync));
            while (!expiries.IsCompleted)
            {
                // The pause lets the grain become idle, so each read must restart its time to live.
                await Delay(2_500);
                Assert.Equal(7, await BalanceAsync("read"));
            }

            await expiries;
            Assert.Equal(9, await BalanceAsync("reminded"));
        });
        Assert.Equal(Seeds * IdleGrains, coverage.Counts["grain expired"]);
    }

    static Task SetReminder(ProbeGrain grain)
    {
        grain.State.Cents = 9;
        grain.Remind(3_600_000, self => self.Add(1));
        return Task.CompletedTask;
    }

    async Task ExpireAsync(int number)
    {
        await Delay(300 * number);
        var identity = $"idle{number}";
        var used = Cluster.Time.GetTimestamp();
        await AddOnceAsync(identity, 5, "first");
        while (await RetryAsync(() => Cluster.Repair().InspectAsync(Kind, identity)) is { Version: > 0 }) await Delay(500);
        Assert.InRange(Cluster.Time.GetElapsedTime(used), TimeToLive, 4 * TimeToLive);
        Assert.Equal(0, await BalanceAsync(identity));
    }
}
