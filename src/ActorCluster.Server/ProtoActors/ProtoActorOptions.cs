using System.Reflection;
using ActorCluster.Hosting;
using Google.Protobuf.Reflection;
using Proto;
using Proto.Cluster;
using Proto.Remote;

namespace ActorCluster;

/// <summary>The kinds, messages and settings of a Proto.Cluster application. See <see cref="ProtoActorServices"/>.</summary>
public sealed class ProtoActorOptions
{
    readonly IServiceProvider? _services;

    internal ProtoActorOptions(IServiceProvider? services) => _services = services;

    /// <summary>
    /// Gets the application's services. While the options are being configured, a service that depends on the node, its <see cref="Cluster"/> or its
    /// <see cref="ActorSystem"/> cannot be resolved; resolve it in the producer of an actor.
    /// </summary>
    public IServiceProvider Services => _services ?? throw new InvalidOperationException("The node has no service container.");

    /// <summary>
    /// Gets or sets how long an actor of the kinds that are added here can be idle before it is stopped. With the default,
    /// <see cref="Timeout.InfiniteTimeSpan"/>, it runs until it stops itself or its node stops, as in Proto.Cluster.
    /// </summary>
    /// <exception cref="ArgumentOutOfRangeException">The time is neither positive nor infinite.</exception>
    public TimeSpan Idle
    {
        get;
        set => field = value > TimeSpan.Zero || value == Timeout.InfiniteTimeSpan
            ? value
            : throw new ArgumentOutOfRangeException(nameof(value), value, "Idle must be above zero, or Timeout.InfiniteTimeSpan.");
    } = Timeout.InfiniteTimeSpan;

    internal List<ClusterKind> Kinds { get; } = [];

    internal List<FileDescriptor> Files { get; } = [];

    internal List<Type> Types { get; } = [];

    /// <summary>Gets the assemblies at which the search for protobuf messages starts.</summary>
    internal List<Assembly> Assemblies { get; } = [];

    internal Func<ActorSystemConfig, ActorSystemConfig> SystemChanges { get; private set; } = static config => config;

    internal Func<RemoteConfig, RemoteConfig> RemoteChanges { get; private set; } = static config => config;

    internal Func<ClusterConfig, ClusterConfig> ClusterChanges { get; private set; } = static config => config;

    /// <summary>Hosts a kind of virtual actors, such as one that the code generator of Proto.Cluster has created.</summary>
    /// <param name="kind">The kind.</param>
    public ProtoActorOptions AddKind(ClusterKind kind)
    {
        ArgumentNullException.ThrowIfNull(kind);
        Kinds.Add(kind);
        return this;
    }

    /// <summary>Hosts a kind of virtual actors.</summary>
    /// <param name="kind">The name of the kind.</param>
    /// <param name="props">The props of its actors, with their middleware.</param>
    public ProtoActorOptions AddKind(string kind, Props props) => AddKind(new ClusterKind(kind, props));

    /// <summary>Hosts a kind of virtual actors that the service container creates, each with its own scope.</summary>
    /// <param name="kind">The name of the kind.</param>
    /// <param name="configure">Changes the props of its actors, for example to add middleware.</param>
    public ProtoActorOptions AddKind<TActor>(string kind, Func<Props, Props>? configure = null) where TActor : class, IActor
    {
        Assemblies.Add(typeof(TActor).Assembly);
        var maker = new GrainMaker(Services, typeof(TActor));
        var props = Props.FromProducer(() => new ScopedActor(maker));
        return AddKind(kind, configure is null ? props : configure(props));
    }

    /// <summary>
    /// Accepts classes and records from the network, as JSON. A base class or an interface stands for the types in its assembly that derive from it.
    /// </summary>
    /// <param name="types">The types of requests, replies and published messages.</param>
    public ProtoActorOptions AddMessages(params Type[] types)
    {
        Types.AddRange(types);
        return this;
    }

    /// <summary>
    /// Accepts the messages of protobuf files from the network. The node finds those in the application's assemblies automatically, so only an
    /// assembly that is loaded at run time needs this.
    /// </summary>
    /// <param name="files">The descriptors of the files.</param>
    public ProtoActorOptions AddProtoMessages(params FileDescriptor[] files)
    {
        Files.AddRange(files);
        return this;
    }

    /// <summary>Changes the configuration of the node's actor system, which also runs the node's own actors.</summary>
    /// <param name="configure">Returns the changed configuration.</param>
    public ProtoActorOptions ConfigureSystem(Func<ActorSystemConfig, ActorSystemConfig> configure)
    {
        SystemChanges = Chain(SystemChanges, configure);
        return this;
    }

    /// <summary>Changes the serializers or the remote kinds of the node. Its addresses, TLS and access control come from its settings.</summary>
    /// <param name="configure">Returns the changed configuration.</param>
    public ProtoActorOptions ConfigureRemote(Func<RemoteConfig, RemoteConfig> configure)
    {
        RemoteChanges = Chain(RemoteChanges, configure);
        return this;
    }

    /// <summary>Changes the timeouts, kinds, gossip or pub/sub of the cluster. Its provider and its identity lookup cannot be replaced.</summary>
    /// <param name="configure">Returns the changed configuration.</param>
    public ProtoActorOptions ConfigureCluster(Func<ClusterConfig, ClusterConfig> configure)
    {
        ClusterChanges = Chain(ClusterChanges, configure);
        return this;
    }

    /// <summary>Creates the node's actor system. The changes of ActorCluster come later, because they build on the application's.</summary>
    internal ActorSystem CreateSystem(Func<ActorSystemConfig, ActorSystemConfig> finish)
    {
        var system = new ActorSystem(finish(SystemChanges(ActorSystemConfig.Setup()).ForActorCluster()));
        return _services is null ? system : Proto.DependencyInjection.Extensions.WithServiceProvider(system, _services);
    }

    static Func<T, T> Chain<T>(Func<T, T> first, Func<T, T> next) => config => next(first(config));
}
