using ActorCluster.Client;
using ActorCluster.Protocol.Grains;
using ActorCluster.Sql.Tests.Fixture;
using ActorCluster.Workflows;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Sql.Tests.Erasures.ErasureSteps;
using static ActorCluster.Sql.Tests.Erasures.Markers;

namespace ActorCluster.Sql.Tests.Erasures;

/// <summary>Stores a marker through every feature of grains, and checks that no API returns it after its erasure.</summary>
static class EveryFeature
{
    public static async Task WriteAsync(InProcessCluster cluster, ActorClusterClient client)
    {
        foreach (var (person, email) in new[] { (Ann, Marker), (Bob, OtherMarker) })
        {
            await client.Once("registration").Person(person).Register(email);
            await client.Clerk("desk").Enroll(person, email);
            await client.Diary(person).Add(email);
            await client.Workflow<LabelWorkflow>(person).StartAsync(email);
            await client.Workflow<LabelWorkflow>(person).GetResultAsync(Soon);
        }

        await client.GetGrain<IDiary>(Ann, "order").Add(OtherMarker);
        await client.PublishAsync(PersonGrain.Purchases, Ann, new Purchase(PersonGrain.Parking + Marker), Soon);
        await UntilAsync(() => new TopicOperations(client).GetStatusAsync(PersonGrain.Purchases.Name, Soon), status => status.Parked.Count == 1);
        await UntilAsync(() => client.DeadLetters.ListAsync(ct: Soon), page => page.Letters.Count == 2);
        PersonGrain.IsBlocked = true;
        await client.Clerk("desk").Post(Ann, Marker);

        // A client that never calls again leaves its last reply in its session.
        await using var idle = await cluster.ConnectAsync();
        await idle.Person(Ann).Confirm();
    }

    public static async Task ExpectErasedAsync(ActorClusterClient client)
    {
        // Neither a pending message, a subscription nor a rewound topic creates the grain again.
        PersonGrain.IsBlocked = false;
        var topics = new TopicOperations(client);
        foreach (var parked in (await topics.GetStatusAsync("purchases", Soon)).Parked) await topics.RetryAsync("purchases", "person", parked.Key);
        await topics.RewindAsync("purchases", "person", ct: Soon);
        await UntilAsync(() => topics.GetStatusAsync("purchases", Soon), status => status.Subscriptions is [{ Lag: 0, IsRewinding: false }]);
        Assert.Equal(1u, (await client.PublishAsync(PersonGrain.News, new StringValue { Value = "hello" }, Soon)).Subscribers);
        await UntilAsync(() => client.Repair.InspectAsync("clerk", "desk", Soon), clerk => clerk.PendingSends.Count == 0);
        foreach (var kind in new[] { "person", "diary", "workflow-label" })
        {
            Assert.True(await client.Repair.InspectAsync(kind, Ann, Soon) is { Version: 0, Collections.Count: 0, DeadLetters.Count: 0 }, kind);
            Assert.NotEqual(0ul, (await client.Repair.InspectAsync(kind, Bob, Soon)).Version);
        }

        Assert.NotEqual(0ul, (await client.Repair.InspectAsync("order", Ann, Soon)).Version);
        Assert.Equal(Bob, Assert.Single((await client.DeadLetters.ListAsync(ct: Soon)).Letters).Identity);
        Assert.Equal(0, await client.Query<PersonState>("person").Where(person => person.Email == Marker).CountAsync(Soon));
        await client.PublishAsync(PersonGrain.Purchases, Bob, new Purchase(OtherMarker), Soon);
        var wait = new TopicWait { From = 1, Shards = 2 };
        var page = await Calls.TopicShards.CallAsync<TopicWait, TopicEvents>(client, "purchases", PersonGrain.Purchases.ShardOf(Ann), wait, Soon);
        Assert.DoesNotContain(page.Events, stored => stored.Key == Ann);
    }
}
