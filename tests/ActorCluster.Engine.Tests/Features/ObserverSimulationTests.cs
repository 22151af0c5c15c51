using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Testing.Observers;

namespace ActorCluster.Engine.Tests.Features;

[Trait(Suite.Name, Suite.Full)]
public sealed class ObserverSimulationTests : FeatureTest
{
    const int Posts = 40;

    /// <summary>Longer than the timeout of a poll whose node has crashed.</summary>
    const int ReconnectMs = 12_000;

    [Fact]
    public void A_client_gets_each_committed_notification_once_or_learns_of_a_gap()
    {
        var lost = 0;
        Check(_ => new GrainKinds().Add<BulletinGrain>("bulletin"), async () =>
        {
            var reader = new BulletinReader();
            var reference = reader.On(Cluster.Client(1));
            var bulletin = Cluster.Client().Bulletin("news");
            await RetryAsync(() => bulletin.Watch(reference));
            var gapsBefore = new Dictionary<int, int>();
            for (var number = 1; number <= Posts; number++)
            {
                gapsBefore[number] = reader.Gaps;
                var post = RetryAsync(() => Cluster.Client().Once($"post{number}").Bulletin("news").Post());
                // A random fault rarely falls between a proposal and its commit, so these kills sweep that time.
                if (number % 4 == 0) await FailLeaderAfterAsync(ms: number / 4);
                Assert.Equal(number, await post);
                // If this turn notified the reader, the next number would arrive twice.
                if (number % 5 == 0) await Assert.ThrowsAnyAsync<RequestFailedException>(() => bulletin.Post("throw"));
                await Delay(100);
            }

            await Cluster.HealAsync();
            await Delay(ReconnectMs);
            Assert.NotEmpty(reader.Numbers);
            Assert.Distinct(reader.Numbers);
            Assert.Empty(reader.Numbers.Except(gapsBefore.Keys));
            foreach (var number in gapsBefore.Keys.Except(reader.Numbers))
            {
                lost++;
                Assert.True(reader.Gaps > gapsBefore[number], $"Notification {number} was lost, and no gap was reported afterward.");
            }

            // The subscription has survived, and a healthy cluster loses nothing.
            reader.Numbers.Clear();
            for (var i = 0; i < 5; i++) await bulletin.Post();
            await Delay(1_000);
            Assert.Equal(Enumerable.Range(Posts + 1, 5), reader.Numbers);
        });
        Assert.True(lost > 0, "No fault caused a loss, so the runs did not test the reporting of gaps.");
    }

    async Task FailLeaderAfterAsync(int ms)
    {
        await Delay(ms);
        await Cluster.FailLeaderAsync("news");
    }
}
