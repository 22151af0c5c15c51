using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Cluster;
using Proto.Cluster.Partition;
using Proto.Cluster.PubSub;
using Proto.DependencyInjection;
using Proto.Remote;
using Proto.Utils;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class RegistrationTests
{
    static Receiver Stamp(Receiver next) =>
        (context, envelope) => next(context, envelope.Message is Dim dim ? envelope.WithMessage(new Dim(dim.Percent + 1)) : envelope);

    /// <summary>Passes requests on through the cluster that it is given.</summary>
    sealed class Relay(Cluster cluster) : IActor
    {
        public async Task ReceiveAsync(IContext context)
        {
            if (context.Message is Dim dim)
                context.Respond(await cluster.RequestAsync<Dimmed>($"of-{context.ClusterIdentity()!.Identity}", "lamp", dim, Soon));
        }
    }

    /// <summary>Uses the cluster while the host creates its services.</summary>
    sealed class EarlyCaller(Cluster cluster, ActorSystem system) : IHostedService
    {
        public ActorSystem System => system;

        public MemberList Members { get; } = cluster.MemberList;

        public Task<Toggled> Reply { get; } = cluster.RequestAsync<Toggled>("early", "lamp", new Toggle(), Soon);

        public Task<PID?> Pid { get; } = cluster.GetAsync("early", "lamp", Soon);

        public Task StartAsync(CancellationToken cancellationToken) => cluster.Gossip.SetStateAsync("early", new Empty());

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    /// <summary>Keeps the host from reaching the node until it has a reply.</summary>
    sealed class WaitingCaller(Cluster cluster) : IHostedService
    {
        public Task StartAsync(CancellationToken cancellationToken) => cluster.Subscribe("news", "reader", "lamp", cancellationToken);

        public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;
    }

    [Fact]
    public async Task An_application_with_its_own_topic_kind_keeps_its_messages_and_can_subscribe_before_the_node_starts()
    {
        ClusterKind topics = new(TopicActor.Kind, Props.FromProducer(() => new TopicActor(new EmptyKeyValueStore<Subscribers>())));
        await using var hosts = new Hosts(1, services => services.AddProtoActors(proto => proto.AddMessages(typeof(Dim))).AddGrain<Lamp>("lamp"))
        {
            Before = services => services.AddHostedService<WaitingCaller>().AddActorCluster(_ => { }, kinds: null, [topics]),
        };
        await hosts.StartAsync();
        await using (var client = await hosts.ConnectAsync())
        {
            await client.Cluster.Publisher().PublishBatch("news", new PubSubBatch { Envelopes = { new Dim(1), new Toggle() } }, Soon);
            await UntilAsync(() => client.Cluster.RequestAsync<int>("reader", "lamp", "count", Soon), count => count == 1);
        }

        // The container also disposes of the actor system, which must not happen to a node that still runs.
        var node = hosts.Running[0];
        await hosts.StopAsync(hosts.Nodes[0], onlyDisposes: true);
        Assert.False(node.Failed.IsCompleted);
        Assert.Equal("the node is stopping", node.System.StoppedReason);
    }

    [Fact]
    public async Task Kinds_with_middleware_services_and_records_work_on_three_nodes_and_subscriptions_outlast_their_topics()
    {
        await using var hosts = new Hosts(3, services => services.AddTransient<Lamp>().AddProtoActors(proto => proto
            .AddKind(new ClusterKind("lamp", Props.FromProducer(() => new Lamp()).WithReceiverMiddleware(Stamp)))
            .AddKind<Relay>("relay", props => props.WithReceiverMiddleware(Stamp))
            .AddMessages(typeof(ILampMessage))
            .ConfigureSystem(system => system.WithConfigureProps(props => props.WithReceiverMiddleware(Stamp)))
            .ConfigureCluster(cluster => cluster.WithClusterKind(
                "resolved", Props.Empty.WithProducer((system, context) => system.DI().PropsFor<Lamp>().Producer(system, context))))));
        await hosts.StartAsync();
        await using var client = await hosts.ConnectWithAsync(new() { RequestTimeout = WaitTimeout, MessageTypes = [typeof(Dim), typeof(Dimmed)] });
        foreach (var cluster in hosts.Clusters.Append(client.Cluster))
        {
            foreach (var identity in Hosts.Identities("x"))
            {
                Assert.Equal(new Dimmed(14), await cluster.RequestAsync<Dimmed>(identity, "relay", new Dim(10), Soon));
                Assert.Equal(new Dimmed(11), await cluster.RequestAsync<Dimmed>(identity, "resolved", new Dim(10), Soon));
            }
        }

        var lost = await Assert.ThrowsAsync<InvalidOperationException>(() => client.Cluster.RequestAsync<object>("x", "lamp", "unregistered", Soon));
        Assert.Matches("Unregistered.*MessageTypes", lost.Message);
        var unwritten = await Assert.ThrowsAnyAsync<DeadLetterException>(
            () => client.Cluster.RequestAsync<object>("x", "lamp", new Hook(() => { }), Soon));
        Assert.Matches("Hook.*cannot be serialized", unwritten.Message);
        await Assert.ThrowsAsync<NotSupportedException>(() => client.Cluster.Gossip.GetState<Empty>("any"));
        await Assert.ThrowsAsync<NotSupportedException>(() => client.Cluster.Gossip.SetStateAsync("any", new Empty()));

        // During a rolling upgrade, another node names a later version of the assembly.
        var later = typeof(Dim).AssemblyQualifiedName!.Replace("Version=", "Version=9", StringComparison.Ordinal);
        var json = ByteString.CopyFromUtf8("""{"Percent":5}""");
        Assert.Equal(new Dim(5), hosts.Running[0].System.Serialization().Deserialize(later, json, Proto.Remote.Serialization.SERIALIZER_ID_JSON));

        var (caller, dimmed) = (hosts.Clusters[0], 0);
        await caller.Subscribe("news", "reader", "lamp", Soon);
        await caller.Subscribe("news", "gone", "lamp", Soon);
        await caller.Unsubscribe("news", "gone", "lamp", Soon);
        await hosts.Clusters[1].Subscribe("news", CountAsync);
        await client.Cluster.Subscribe("news", CountAsync);
        var topic = (await caller.GetAsync("news", TopicActor.Kind, Soon))!;
        await hosts.Running.Single(node => node.System.Address == topic.Address).System.Root.StopAsync(PID.FromAddress(topic.Address, topic.Id));

        await caller.Publisher().PublishBatch("news", new PubSubBatch { Envelopes = { new Dim(1), new Toggle() } }, Soon);
        await UntilAsync(() => caller.RequestAsync<int>("reader", "lamp", "count", Soon), count => count == 1);
        await UntilAsync(() => Volatile.Read(ref dimmed) == 2);
        Assert.Equal(0, await caller.RequestAsync<int>("gone", "lamp", "count", Soon));

        Task CountAsync(IContext context)
        {
            if (context.Message is Dim) Interlocked.Increment(ref dimmed);
            return Task.CompletedTask;
        }
    }

    [Fact]
    public async Task A_single_node_serves_early_callers_warns_of_unregistered_types_and_stops_with_its_cluster()
    {
        using var log = new LogEntries();
        await using var hosts = new Hosts(1, services => services.AddProtoActors().AddGrain<Lamp>("lamp").AddSingleton<ILoggerFactory>(log))
        {
            Before = services => services.AddHostedService<EarlyCaller>(),
        };
        await hosts.StartAsync();
        var (node, early) = (hosts.Running[0], hosts[0].Services.GetServices<IHostedService>().OfType<EarlyCaller>().Single());
        Assert.Equal(1, (await early.Reply).Count);
        await early.Pid;
        Assert.Same(node.System, early.System);
        Assert.Single(early.Members.GetAllMembers());
        Assert.Single(await node.Cluster.Gossip.GetState<Empty>("early"));

        for (var i = 0; i < 2; i++) Assert.Equal("delivered", await node.Cluster.RequestAsync<string>("x", "lamp", new Unregistered(), Soon));
        Assert.Single(log.With(nameof(Unregistered), "on the same node", "AddMessages"));

        await node.Cluster.ShutdownAsync().WaitAsync(Soon);
        var stopping = hosts[0].Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStopping;
        await UntilAsync(() => stopping.IsCancellationRequested);
        Assert.False(node.Failed.IsCompleted);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task The_applications_own_actor_system_takes_precedence(bool isRegisteredFirst)
    {
        await using var own = new ActorSystem();
        var services = new ServiceCollection();
        if (isRegisteredFirst) services.AddSingleton(own);
        services.AddActorCluster(_ => { }).AddProtoActors();
        if (!isRegisteredFirst) services.AddSingleton(own);
        await using var provider = services.BuildServiceProvider();
        Assert.Same(own, provider.GetRequiredService<ActorSystem>());
        Assert.Same(own.Root, provider.GetRequiredService<IRootContext>());
    }

    public static TheoryData<string> Mistakes => [.. MistakesByMessage.Keys];

    static Dictionary<string, Action<ProtoActorOptions>> MistakesByMessage => new()
    {
        ["registered twice"] = proto => proto.AddKind("lamp", Props.Empty).AddKind<Lamp>("lamp"),
        ["producer of the actor"] = proto => proto.Services.GetRequiredService<Cluster>(),
        ["ActorClusterOptions.Listen"] = proto => proto.ConfigureRemote(_ => RemoteConfig.BindToLocalhost()),
        ["ClusterConfig.Setup"] = proto =>
            proto.ConfigureCluster(given => ClusterConfig.Setup("shop", given.ClusterProvider, new PartitionIdentityLookup())),
    };

    [Theory]
    [MemberData(nameof(Mistakes))]
    public async Task A_mistake_in_the_registration_fails_the_start_with_its_remedy(string message)
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors(MistakesByMessage[message]));
        Assert.Contains(message, (await Assert.ThrowsAsync<InvalidOperationException>(hosts.StartAsync)).Message, StringComparison.Ordinal);
    }
}
