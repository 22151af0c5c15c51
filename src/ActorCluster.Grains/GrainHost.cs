using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Grains.Execution;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using Proto;

namespace ActorCluster.Grains.Actors;

/// <summary>The <c>grains</c> actor, which locates virtual actors and activates those that are not active.</summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public sealed class GrainHost : IActor
{
    public const string ActorName = WellKnownNames.HostActor;

    /// <summary>The kind of a partition's own virtual actor. Every key of the partition is an identity of that actor.</summary>
    public const string KvKind = WellKnownNames.KvKind;

    readonly HostingActor _actor;

    GrainHost(HostingActor actor) => _actor = actor;

    public Task ReceiveAsync(IContext context) => _actor.ReceiveAsync(context);

    /// <summary>Starts the host and all grain features with default limits. <see cref="GrainRuntime"/> also starts partitions.</summary>
    public static PID Spawn(ActorSystem system, Shared shared)
    {
        var (state, links, kinds, options, time, name) = shared;
        var caller = new PartitionCaller(links, state, new CallOptions(), time, static () => 0.5);
        var environment = new GrainEnvironment(new KeyspaceOptions(), caller, caller, new ObserverRegistry(Log.GetLoggerFactory(), time));
        var lookup = new ReplicatedIdentityLookup(state, options, time);
        lookup.Use(system);
        var node = new NodeContext(state, links, options, time, name);
        return new GrainFeatures(system, node, kinds, shared.Grains ?? new GrainClient(caller), lookup, environment).Host;
    }

    /// <summary>Starts the actor. Call this before the node leads a partition, so that it misses no event.</summary>
    internal static PID Spawn(ActorSystem system, GrainHosting hosting, IGrainLocks locks)
    {
        var props = Props.FromProducer(() => new GrainHost(new HostingActor(hosting, locks)));
        return system.Root.SpawnNamed(props.FailingTheNode(system, ActorName), ActorName);
    }

    /// <summary>The arguments of <see cref="Spawn(ActorSystem, Shared)"/>. Both remain for released programs, and the runtime uses neither.</summary>
    /// <param name="State">This node's view of the keyspace.</param>
    /// <param name="Links">The connections to other nodes.</param>
    /// <param name="Kinds">The replicated grain kinds.</param>
    /// <param name="Options">The limits and timeouts.</param>
    /// <param name="Time">The node's clock.</param>
    /// <param name="NodeName">The human-readable name of this node.</param>
    public sealed record Shared(KeyspaceState State, NodeLinks Links, GrainKinds Kinds, GrainOptions Options, TimeProvider Time, string NodeName)
    {
        /// <summary>Gets the client through which grains call other grains.</summary>
        public GrainClient? Grains { get; init; }
    }
}
