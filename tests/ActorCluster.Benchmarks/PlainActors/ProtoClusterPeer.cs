using System.CommandLine;
using System.Net;
using ActorCluster.Benchmarks.Systems;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Partition;
using Proto.Cluster.Seed;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Benchmarks.PlainActors;

/// <summary>Starts Proto.Cluster with its default settings, its partition identity lookup and its seed node provider.</summary>
static class ProtoClusterPeer
{
    const string Verb = "proto-member";
    const string TopologyActor = "topology";
    const int Members = 3;

    /// <summary>Creates the hidden command that runs one member.</summary>
    public static Command Make() => PeerServers.Command(Verb, new Option<int?>("--seed-port"), async (listen, seedPort, ct) =>
    {
        var provider = seedPort is { } port ? FixedServerSeedNode.JoinSeedNode(listen.Address.ToString(), port) : FixedServerSeedNode.StartSeedNode();
        var system = new ActorSystem().WithRemote(Remote(listen.Port)).WithCluster(Config(provider).WithClusterKinds(SuccessorActor.Kinds));
        await system.Cluster().StartMemberAsync();
        system.Root.SpawnNamed(Props.FromFunc(ReplyWithTopology), TopologyActor);
        await Task.Delay(Timeout.Infinite, ct);
    });

    /// <summary>Starts the members, and returns a client in this process that knows all of them.</summary>
    public static async Task<Cluster> StartAsync(PeerServers servers, CancellationToken ct)
    {
        var seed = await servers.StartAsync(Verb, [], ct);
        for (var member = 1; member < Members; member++) await servers.StartAsync(Verb, ["--seed-port", $"{seed.Port}"], ct);
        var client = new ActorSystem().WithClientRemote(Remote(port: 0)).WithCluster(Config(new ClientProvider(seed))).Cluster();
        await client.StartClientAsync().WaitAsync(TimeSpan.FromMinutes(1), ct);
        return client;
    }

    static RemoteConfig Remote(int port) => RemoteConfig.BindToLocalhost(port).WithProtoMessages(WrappersReflection.Descriptor);

    static ClusterConfig Config(IClusterProvider provider) => ClusterConfig.Setup("benchmark", provider, new PartitionIdentityLookup());

    static Task ReplyWithTopology(IContext context)
    {
        if (context.Message is ClusterTopology) context.Respond(new ClusterTopology { Members = { context.Cluster().MemberList.GetAllMembers() } });
        return Task.CompletedTask;
    }

    /// <summary>Reads the members from the seed once, because the seed node provider of Proto.Cluster 1.8 never connects a client.</summary>
    sealed class ClientProvider(IPEndPoint seed) : IClusterProvider
    {
        public async Task StartClientAsync(Cluster cluster)
        {
            var (source, topology) = (PID.FromAddress(seed.ToString(), TopologyActor), new ClusterTopology());
            while (topology.Members.Count < Members)
            {
                await Task.Delay(TimeSpan.FromSeconds(1));
                topology = await cluster.System.Root.RequestAsync<ClusterTopology>(source, topology, TimeSpan.FromSeconds(30));
            }

            cluster.MemberList.UpdateClusterTopology([.. topology.Members]);
        }

        public Task StartMemberAsync(Cluster cluster) => throw new NotSupportedException("This provider starts only clients.");

        public Task ShutdownAsync(bool graceful) => Task.CompletedTask;
    }
}
