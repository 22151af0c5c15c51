using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>Three nodes whose only registration is the line in the guide.</summary>
public sealed class GuideLineTests(GuideLineTests.Lamps lamps) : IClassFixture<GuideLineTests.Lamps>
{
    readonly Hosts _hosts = lamps;

    public sealed class Lamps() : Hosts(3, services => services.AddProtoActors().AddGrain<Lamp>("lamp"));

    /// <summary>Returns a lamp and a node that does not run it.</summary>
    async Task<(PID Lamp, ClusterNode Caller)> RemoteAsync(string identity)
    {
        var pid = (await UntilAsync(() => _hosts.Clusters[0].GetAsync(identity, "lamp", Soon), found => found is not null))!;
        return (PID.FromAddress(pid.Address, pid.Id), _hosts.Running.First(node => node.System.Address != pid.Address));
    }

    [Fact]
    public async Task Protobuf_messages_reach_every_actor_from_every_node_and_from_a_client()
    {
        await using var client = await _hosts.ConnectAsync();
        foreach (var identity in Hosts.Identities("toggled"))
        {
            var count = 0;
            foreach (var cluster in _hosts.Clusters.Append(client.Cluster))
            {
                Assert.Equal(++count, (await cluster.RequestAsync<Toggled>(identity, "lamp", new Toggle(), Soon)).Count);
                Assert.Equal(count += 2, (await cluster.RequestAsync<Toggled>(identity, "lamp", new Toggle.Types.Twice(), Soon)).Count);
                Assert.Equal(count, await cluster.RequestAsync<int>(identity, "lamp", "count", Soon));
            }
        }
    }

    [Fact]
    public async Task The_envelopes_of_generated_Proto_Cluster_grains_reach_every_actor()
    {
        await using var client = await _hosts.ConnectAsync();
        foreach (var cluster in _hosts.Clusters.Append(client.Cluster))
        {
            var response = await cluster.RequestAsync<object>("generated", "lamp", new GrainRequestMessage(0, new Toggle()), Soon);
            Assert.IsType<Toggled>(Assert.IsType<GrainResponseMessage>(response).ResponseMessage);
        }
    }

    [Fact]
    public async Task An_unregistered_request_fails_with_the_remedy_and_shows_in_health()
    {
        var (lamp, caller) = await RemoteAsync("request");
        await using var client = await _hosts.ConnectAsync();
        Func<Task>[] requests =
        [
            () => caller.Cluster.RequestAsync<string>("request", "lamp", new Unregistered(), Soon),
            () => client.Cluster.RequestAsync<string>("request", "lamp", new Unregistered(), Soon),
            () => caller.System.Root.RequestAsync<string>(lamp, new Unregistered(), Soon),
        ];
        foreach (var request in requests)
            Assert.Matches("Unregistered.*AddMessages", (await Assert.ThrowsAnyAsync<DeadLetterException>(request)).Message);

        var host = _hosts.Running.Single(node => node.System.Address == lamp.Address);
        await UntilAsync(() => host.Warnings.Any(warning => warning.Contains("AddMessages", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("unregistered", "Unregistered.*AddMessages", 1)]
    [InlineData("unserializable", "Double cannot be serialized", 0)]
    public async Task A_reply_that_cannot_cross_fails_its_request_without_repeating_it(string request, string message, int count)
    {
        var (_, caller) = await RemoteAsync(request);
        var error = await Assert.ThrowsAsync<InvalidOperationException>(() => caller.Cluster.RequestAsync<object>(request, "lamp", request, Soon));
        Assert.Matches(message, error.Message);
        Assert.Equal(count, await caller.Cluster.RequestAsync<int>(request, "lamp", "count", Soon));
    }

    [Fact]
    public async Task A_client_reads_a_reply_that_it_requests_as_object_if_it_lists_the_type()
    {
        await using var client = await _hosts.ConnectWithAsync(
            new() { RequestTimeout = WaitTimeout, Messages = [WrappersReflection.Descriptor], MessageTypes = [typeof(Unregistered)] });
        Assert.IsType<Unregistered>(await client.Cluster.RequestAsync<object>("lenient", "lamp", "unregistered", Soon));
    }

    [Fact]
    public async Task Gossip_spreads_from_the_node_that_uses_it()
    {
        await _hosts.Clusters[0].Gossip.SetStateAsync("color", new StringValue { Value = "red" });
        foreach (var cluster in _hosts.Clusters)
        {
            var colors = await UntilAsync(() => cluster.Gossip.GetState<StringValue>("color"), state => state.Count == 1);
            Assert.Equal("red", colors[_hosts.Running[0].System.Id].Value);
        }

        using var agreement = _hosts.Clusters[1].Gossip.RegisterConsensusCheck<StringValue, string>("phase", phase => phase.Value);
        foreach (var cluster in _hosts.Clusters) cluster.Gossip.SetState("phase", new StringValue { Value = "two" });
        Assert.Equal((true, "two"), await agreement.TryGetConsensus(Soon));
    }

    [Fact]
    public async Task Topics_deliver_to_virtual_actors_and_to_actors_of_nodes_and_clients()
    {
        await using var client = await _hosts.ConnectAsync();
        var (identities, received) = (Hosts.Identities("subscriber"), 0);
        Cluster[] clusters = [.. _hosts.Clusters, client.Cluster];
        foreach (var identity in identities) await clusters[0].Subscribe("switch", identity, "lamp", Soon);
        foreach (var cluster in clusters)
        {
            await cluster.Subscribe("switch", context =>
            {
                if (context.Message is Toggle) Interlocked.Increment(ref received);
                return Task.CompletedTask;
            });
        }

        Assert.Equal(PublishStatus.Ok, (await client.Cluster.Publisher().Publish("switch", new Toggle(), Soon)).Status);
        await using (var producer = clusters[1].BatchingProducer("switch")) await producer.ProduceAsync(new Toggle(), Soon);

        await UntilAsync(() => Volatile.Read(ref received) == 2 * clusters.Length);
        foreach (var identity in identities) await UntilAsync(() => clusters[2].RequestAsync<int>(identity, "lamp", "count", Soon), n => n == 2);
    }

    [Fact]
    public async Task No_unregistered_type_can_be_published()
    {
        await using var client = await _hosts.ConnectAsync();
        foreach (var cluster in _hosts.Clusters.Append(client.Cluster))
        {
            var error = await Assert.ThrowsAnyAsync<DeadLetterException>(() => cluster.Publisher().Publish("any", new Unregistered(), Soon));
            Assert.Matches("Unregistered.*AddMessages", error.Message);
        }
    }

    [Fact]
    public async Task A_node_is_a_member_that_lists_the_others_and_broadcasts_to_them()
    {
        var (cluster, received) = (_hosts.Clusters[0], 0);
        await cluster.JoinedCluster.WaitAsync(Soon);
        Assert.False(cluster.MemberList.IsClient);
        Assert.Equal(cluster.System.Address, cluster.MemberList.Self.Address);
        Assert.Contains("lamp", cluster.MemberList.Self.Kinds);
        Assert.Equal(3, cluster.MemberList.GetMembersByKind("lamp").Length);
        Assert.NotEmpty(await cluster.GetDiagnostics());

        foreach (var node in _hosts.Running) node.System.EventStream.Subscribe<Toggle>(_ => Interlocked.Increment(ref received));
        cluster.MemberList.BroadcastEvent(new Toggle());
        await UntilAsync(() => Volatile.Read(ref received) == 3);
    }

    [Fact]
    public async Task Starting_the_cluster_again_explains_itself()
    {
        var cluster = _hosts.Clusters[0];
        foreach (var start in new[] { cluster.StartMemberAsync, cluster.StartClientAsync })
            Assert.Contains("Remove the call", (await Assert.ThrowsAsync<InvalidOperationException>(start)).Message, StringComparison.Ordinal);
        Assert.Equal(0, await cluster.RequestAsync<int>("started", "lamp", "count", Soon));
    }
}
