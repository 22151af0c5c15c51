using Proto;
using Proto.Cluster;
using Proto.Cluster.Gossip;
using Proto.Extensions;
using Proto.Remote;

namespace ActorCluster;

/// <summary>
/// Starts Proto.Cluster's gossip when the application or another node first uses it. ActorCluster has its own, so most nodes never send any.
/// </summary>
sealed class GossipOnDemand(Gossiper gossip) : IActorSystemExtension<GossipOnDemand>
{
    int _hasStarted;

    /// <summary>Has a system watch the messages of its gossip actor.</summary>
    public static ActorSystemConfig AddTo(ActorSystemConfig config) => config.WithConfigureSystemProps((name, props) =>
        config.ConfigureSystemProps(name, name == Gossiper.GossipActorName ? props.WithReceiverMiddleware(Watch) : props));

    static Receiver Watch(Receiver next) => async (context, envelope) =>
    {
        await next(context, envelope).ConfigureAwait(false);

        // The actor would report the silence as a bug.
        if (envelope.Message is Started) (context as IContext)?.CancelReceiveTimeout();
        if (IsUse(envelope.Message)) context.System.Extensions.Get<GossipOnDemand>()?.Start();
    };

    static bool IsUse(object message) => message is SetGossipStateKey { Key: not GossipKeys.GracefullyLeft }
        or GetGossipStateRequest or GetGossipStateEntryRequest or GetGossipStateSnapshot or AddConsensusCheck or GossipRequest;

    void Start()
    {
        if (Interlocked.Exchange(ref _hasStarted, 1) == 0) ClusterInternals.StartGossipLoop(gossip);
    }

    /// <summary>The check that all members know the same topology. It is registered when it is first used, because that starts the gossip.</summary>
    public sealed class TopologyConsensus(Gossiper gossip) : IConsensusHandle<ulong>
    {
        readonly Lazy<IConsensusHandle<ulong>> _check =
            new(() => gossip.RegisterConsensusCheck<ClusterTopology, ulong>(GossipKeys.Topology, topology => topology.TopologyHash));

        public Task<(bool consensus, ulong value)> TryGetConsensus(CancellationToken ct) => _check.Value.TryGetConsensus(ct);

        public Task<(bool consensus, ulong value)> TryGetConsensus(TimeSpan maxWait, CancellationToken cancellationToken) =>
            _check.Value.TryGetConsensus(maxWait, cancellationToken);

        public void Dispose()
        {
            if (_check.IsValueCreated) _check.Value.Dispose();
        }
    }
}
