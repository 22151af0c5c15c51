using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Partition;
using Proto.Cluster.Testing;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>Runs the same programs on three members of Proto.Cluster and on three nodes, and compares what they observe.</summary>
public sealed class ParityTests(ParityTests.Clusters clusters) : IClassFixture<ParityTests.Clusters>
{
    public static TheoryData<string> Names => [.. ParityPrograms.All.Keys];

    [Theory]
    [MemberData(nameof(Names))]
    public Task A_program_observes_the_same(string program) => clusters.CompareAsync(ParityPrograms.All[program]);

    [Fact]
    public async Task The_others_observe_the_same_after_a_shutdown()
    {
        var own = new Clusters();
        try
        {
            await own.InitializeAsync();
            await own.CompareAsync(ParityPrograms.ShutdownAsync);
        }
        finally
        {
            await own.DisposeAsync();
        }
    }

    public sealed class Clusters : IAsyncLifetime
    {
        readonly Hosts _nodes = new(3, services => services.AddProtoActors(proto =>
        {
            foreach (var kind in ParityPrograms.Kinds) proto.AddKind(kind);
            proto.AddProtoMessages(LampsReflection.Descriptor, WrappersReflection.Descriptor);
        }));

        Cluster[] _members = [];

        public async Task InitializeAsync()
        {
            var agent = new InMemAgent();
            _members = [CreateMember(agent), CreateMember(agent), CreateMember(agent)];
            await Task.WhenAll(_members.Select(member => member.StartMemberAsync()).Append(_nodes.StartAsync()));
            await UntilAsync(() => _members.All(member => member.MemberList.GetAllMembers().Length == _members.Length));
        }

        public async Task CompareAsync(Func<Cluster[], Task<string>> program) =>
            Assert.Equal(await program(_members), await program(_nodes.Clusters));

        public Task DisposeAsync() => Task.WhenAll(
            _members.Where(member => !member.ShutdownCompleted.IsCompleted).Select(member => member.ShutdownAsync(graceful: false))
                .Append(_nodes.DisposeAsync().AsTask()));

        static Cluster CreateMember(InMemAgent agent)
        {
            var config = ClusterConfig.Setup("parity", new TestProvider(new TestProviderOptions(), agent), new PartitionIdentityLookup())
                .WithClusterKinds(ParityPrograms.Kinds)
                .WithHeartbeatExpirationDisabled();
            var remote = RemoteConfig.BindToLocalhost().WithProtoMessages(LampsReflection.Descriptor, WrappersReflection.Descriptor);
            return new ActorSystem().WithRemote(remote).WithCluster(config).Cluster();
        }
    }
}
