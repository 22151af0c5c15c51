using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Diagnostics;
using ActorCluster.Grains.Execution;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Actors;
using Proto;

namespace ActorCluster.Grains.Hosting;

/// <summary>
/// Assembles the hosting layer of one node. Each part receives only the parts that it uses, and no part receives this class. The folders build on
/// each other in this order: Kinds, Attachments, Builds, Activations, Directory, Routing.
/// </summary>
sealed class GrainHosting
{
    readonly GrainInstanceFactory _factory;
    readonly GrainFinder _finder;

    public GrainHosting(
        ActorSystem system, NodeContext node, ExecutionServices execution, GrainKinds kinds, KindHosts hosts, GrainStatistics statistics,
        GrainClient client, ReplicatedIdentityLookup lookup, KeyspaceOptions keyspace, bool countsLosses)
    {
        Node = node;
        Execution = execution;
        Kinds = kinds;
        Hosts = hosts;
        Statistics = statistics;
        Attachments = new Attachments(node);
        Rejections = new ActivationRejections(node.Time);
        Topics = new TopicMonitor(identity => node.State.Led.Any(led => led.Partition.Id == node.State.Map?.Find(identity).Id));
        Losses = new HostLosses(node, hosts) { IsEnabled = countsLosses };
        _factory = new GrainInstanceFactory(node, execution, kinds, client, new ShardEnvironment(node, hosts, Topics, keyspace.Memory.State));
        _finder = new GrainFinder(system, node, kinds, hosts);

        var pins = new GrainPins();
        Placer = new GrainPlacer(node, kinds, hosts, Attachments, pins, Losses);
        Placed = new PlacedGrainService(system, node, Directory, new GuestService(system, node, Guests));
        var mover = new GrainMover(system, node, kinds, hosts, Directory, pins);
        var workers = new LocalWorkers(system, node, kinds, execution, _factory);
        var router = new CallRouter(system, node, execution.CallLog, hosts, Directory, Losses, _finder, lookup, mover, workers, Guests);
        var records = new PartitionRecords(node.State, keyspace, node.Deadlines);
        Calls = new GrainService(
            system, node, hosts, Directory, _finder, mover, router, records, workers,
            kind => new KindCalls(kind, node, kinds, hosts, Directory, statistics));
    }

    public NodeContext Node { get; }

    public ExecutionServices Execution { get; }

    public GrainKinds Kinds { get; }

    public KindHosts Hosts { get; }

    public GrainStatistics Statistics { get; }

    public Attachments Attachments { get; }

    public ActivationRejections Rejections { get; }

    public TopicMonitor Topics { get; }

    public HostLosses Losses { get; }

    public DirectoryIndex Directory { get; } = new();

    public GuestIndex Guests { get; } = new();

    public GrainPlacer Placer { get; }

    public PlacedGrainService Placed { get; }

    public GrainService Calls { get; }

    /// <summary>Creates the parts whose state only the mailbox of <see cref="HostingActor"/> uses.</summary>
    public (GrainDirectory Directory, ActivationHost Host, Guests Guests, PlainActors Plain) CreateOwnedParts(IContext context, IGrainLocks locks)
    {
        var host = new ActivationHost(context, Node, Hosts, _factory, Statistics, new Evictor(context, Node, Hosts, Execution.Memory), Rejections);
        var plain = new PlainActors(context, Node, Hosts, host);
        var guests = new Guests(context, Node, Execution, Kinds, Hosts, host, Attachments, Guests, Directory.FindListing, plain);
        var survivors = new SurvivorSearches(Node, Hosts, Attachments);
        var activator = new ReplicatedActivator(context, Node, Execution, Kinds, Hosts, host, Placer, survivors, Directory, Losses, locks, plain);
        return (new GrainDirectory(context, Node, Hosts, Directory, _finder, host, guests, activator, survivors, plain), host, guests, plain);
    }
}
