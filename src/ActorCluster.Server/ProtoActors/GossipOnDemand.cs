using Proto;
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
}
