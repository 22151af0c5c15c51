using ActorCluster.Calls;
using ActorCluster.Calls.Observers;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Links;
using Proto;

namespace ActorCluster.Grains.Actors;

/// <summary>These members were released, and remain for the programs that use them. The runtime does not.</summary>
public sealed partial class GrainHost
{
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

    /// <summary>The arguments of <see cref="Spawn(ActorSystem, Shared)"/>.</summary>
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
