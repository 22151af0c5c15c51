using Proto.Cluster;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class SurvivalTests
{
    static Task<Toggled> ToggleAsync(Cluster cluster, string identity) => cluster.RequestAsync<Toggled>(identity, "lamp", new Toggle(), Soon);

    [Fact]
    public async Task Actors_keep_their_memory_and_count_exactly_while_a_node_returns()
    {
        await using var hosts = new Hosts(3, services => services.AddGrain<Lamp>("lamp"));
        await hosts.StartAsync();
        await hosts.StopAsync(hosts.Nodes[2]);
        await hosts.BalancedAsync();
        var (identities, caller) = (Hosts.Identities("lamp", 60), hosts.Clusters[0]);
        var last = await Task.WhenAll(identities.Select(identity => ToggleAsync(caller, identity)));
        var pids = await Task.WhenAll(identities.Select(identity => caller.GetAsync(identity, "lamp", Soon)));

        // Half of the actors are busy while their partitions get another leader.
        var returned = ReturnAsync();
        while (!returned.IsCompleted)
        {
            await Task.WhenAll(Enumerable.Range(0, 30).Select(i => ToggleAgainAsync(caller, i)));
            await Task.Delay(10); // The return takes seconds, in which unthrottled calls would occupy a core.
        }

        await returned;

        await using var client = await hosts.ConnectAsync();
        foreach (var cluster in hosts.Clusters.Append(client.Cluster))
            await Task.WhenAll(Enumerable.Range(0, 60).Select(i => ToggleAgainAsync(cluster, i)));
        Assert.Equal(pids, await Task.WhenAll(identities.Select(identity => hosts.Clusters[2].GetAsync(identity, "lamp", Soon))));

        // An actor that stops itself still replies, and its next activation runs on the leader.
        for (var i = 0; i < identities.Length; i++)
        {
            Assert.Equal(last[i].Instance, await caller.RequestAsync<string>(identities[i], "lamp", "stop", Soon));
            Assert.Equal(1, (await ToggleAsync(hosts.Clusters[i % 3], identities[i])).Count);
            Assert.Equal(2, (await ToggleAsync(client.Cluster, identities[i])).Count);
        }

        async Task ReturnAsync()
        {
            await hosts.RestartAsync(2);
            await hosts.BalancedAsync();
        }

        async Task ToggleAgainAsync(Cluster cluster, int i)
        {
            var next = await ToggleAsync(cluster, identities[i]);
            Assert.Equal((last[i].Instance, last[i].Count + 1), (next.Instance, next.Count));
            last[i] = next;
        }
    }
}
