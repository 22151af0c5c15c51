using System.Reflection;
using Proto;
using Proto.Cluster;
using Proto.Remote;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class ColdStartTests
{
    [Fact]
    public async Task The_first_lookups_succeed_and_their_actors_are_listed()
    {
        await using var hosts = new Hosts(3, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));
        var identities = Hosts.Identities("lamp", 60);
        for (var number = 0; number < 3; number++) await hosts.StartNodeAsync(number);

        var pids = await Task.WhenAll(Enumerable.Range(0, 3).Select(async number =>
        {
            await hosts.Nodes[number].Joined.WaitAsync(Soon);
            var cluster = (Cluster)hosts[number].Services.GetService(typeof(Cluster))!;
            await cluster.JoinedCluster;
            return await Task.WhenAll(identities.Select(identity => cluster.GetAsync(identity, "lamp", Soon)));
        }));

        Assert.All(pids, found => Assert.Equal(pids[0], found));
        Assert.All(pids[0], Assert.NotNull);
        var active = await hosts.Running[1].Grains.ListGrains("lamp").Active().ToListAsync(Soon);
        Assert.Equal(identities.Order(StringComparer.Ordinal), active.Select(grain => grain.Identity).Order(StringComparer.Ordinal));
    }

    /// <summary>A node that starts later than the others leads its partitions only after some seconds.</summary>
    [Fact]
    public async Task A_new_actor_starts_on_the_node_that_is_about_to_lead_its_partition()
    {
        await using var hosts = new Hosts(3, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));
        await hosts.StartAsync();
        await hosts.RestartAsync(2);
        await UntilAsync(() => hosts.Running.All(node => node.Runtime.Hosts.PlainHosts("lamp").Count == 2));
        var (identities, keyspace, cluster) = (Hosts.Identities("lamp", 30), hosts.Running[0].Keyspace, hosts.Clusters[0]);

        var replies = await Task.WhenAll(identities.Select(identity => cluster.RequestAsync<Toggled>(identity, "lamp", new Toggle(), Soon)));

        var pids = await Task.WhenAll(identities.Select(identity => cluster.GetAsync(identity, "lamp", Soon)));
        Assert.All(replies, reply => Assert.Equal(1, reply.Count));
        Assert.Equal(identities.Select(id => keyspace.AddressOf(keyspace.Map!.Find(id).PreferredLeader)), pids.Select(pid => pid?.Address));
    }

    /// <summary>Proto.Cluster's own tests and components call this internal method.</summary>
    [Fact]
    public async Task The_members_reach_a_consensus_about_the_topology()
    {
        await using var hosts = new Hosts(3, services => services.AddProtoActors());
        await hosts.StartAsync();
        var method = typeof(MemberList).GetMethod("TopologyConsensus", BindingFlags.Instance | BindingFlags.NonPublic)!;

        var (hasConsensus, hash) = await (Task<(bool, ulong)>)method.Invoke(hosts.Clusters[0].MemberList, [Soon])!;

        Assert.True(hasConsensus);
        Assert.Equal(Member.TopologyHash(hosts.Clusters[0].MemberList.GetAllMembers()), hash);
    }

    [Fact]
    public async Task A_client_that_stops_an_actor_of_a_node_gets_an_error_instead_of_waiting()
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));
        await hosts.StartAsync();
        await using var client = await hosts.ConnectAsync();
        var (root, lamp) = (client.System.Root, (await client.Cluster.GetAsync("kitchen", "lamp", Soon))!);

        await Assert.ThrowsAsync<NotSupportedException>(() => root.PoisonAsync(lamp).WaitAsync(Soon));
        await Assert.ThrowsAsync<NotSupportedException>(() => root.StopAsync(lamp).WaitAsync(Soon));
        await root.StopAsync(root.Spawn(Props.FromFunc(_ => Task.CompletedTask))).WaitAsync(Soon);
    }

    [Fact]
    public void A_version_of_Proto_Actor_that_lacks_members_is_rejected_with_all_their_names()
    {
        ProtoInternals.Verify();

        var error = Assert.Throws<NotSupportedException>(() => ProtoInternals.Verify([(typeof(Cluster), ["Provider", "_gone", "Renamed"])]));

        Assert.Contains("lacks Proto.Cluster.Cluster._gone, Proto.Cluster.Cluster.Renamed. Reference", error.Message, StringComparison.Ordinal);
    }
}
