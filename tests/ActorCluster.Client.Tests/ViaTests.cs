using ActorCluster.Client.Hosting;
using ActorCluster.Protocol.Grains;
using Proto.Cluster;

namespace ActorCluster.Client.Tests;

/// <summary>Tests a node whose advertised address is unreachable, as in a container whose port is published elsewhere.</summary>
public class ViaTests
{
    [Fact]
    public async Task A_client_reaches_nodes_at_their_Via_addresses()
    {
        const string inside = "n1.invalid:4050";
        await using var cluster = await new ClusterBuilder().InMemory().Partitions(2).DefaultTimeouts()
            .Options(o => (o.Advertise, o.Seeds) = (inside, [inside])).StartAsync();

        var client = await cluster.ConnectWithAsync(
            new() { Via = new Dictionary<string, string> { [inside] = cluster.Address }, RequestTimeout = TimeSpan.FromSeconds(30) });
        await client.Kv.PutAsync("a", "b"u8.ToArray(), Soon);
        Assert.Equal(2, (await client.Grains.CallAsync<CounterValue>("counter", "c", new CounterAdd { Amount = 2 })).Value);
        Assert.Equal(inside, Assert.Single((await client.Admin.MembersAsync()).Members_).Address);
        Assert.Equal(2, (await client.Cluster.RequestAsync<CounterValue>("c", "counter", new CounterGet(), Soon)).Value); // over Proto.Remote
    }

    [Theory]
    [InlineData("", 0)]
    [InlineData(" n1:4050 = localhost:4051 , n2:4050=localhost:4052,", 2)]
    [InlineData("n1:4050", -1)]
    [InlineData("n1=localhost:4051", -1)]
    public void Address_pairs_are_parsed(string text, int pairs)
    {
        Assert.Equal(pairs >= 0, AddressPairs.TryRead(text, out var read));
        if (pairs >= 0) Assert.Equal(pairs, read.Count);
    }
}
