using Proto.Cluster.Gossip;

namespace Proto.Remote;

/// <summary>
/// The steps of Proto.Cluster 1.8 that are not public. Its only public choices are to start a member, whose heartbeats and shutdown compete with
/// those of ActorCluster, or a client, whose gossip throws <see cref="NullReferenceException"/>. Before either, most members are null.
/// </summary>
static class ClusterInternals
{
    /// <summary>Completes <see cref="Cluster.Cluster.JoinedCluster"/>.</summary>
    public static void SetJoined(Cluster.Cluster cluster) =>
        ((TaskCompletionSource<bool>)ProtoInternals.Get(cluster, "_joinedClusterTcs")!).TrySetResult(true);

    /// <summary>Spawns the actor that holds the gossip state.</summary>
    public static void SpawnGossipActor(Gossiper gossip) => ProtoInternals.Call(gossip, "StartGossipActorAsync", null, null);

    /// <summary>Starts the heartbeats, and the exchange of the gossip state.</summary>
    public static void StartGossipLoop(Gossiper gossip) => ProtoInternals.Call(gossip, "StartgossipLoopAsync");

    /// <summary>Makes every use of the gossip of a started client throw an exception that explains itself.</summary>
    public static void RejectGossip(Cluster.Cluster cluster, string reason)
    {
        var gossip = cluster.Gossip;
        ProtoInternals.Set(gossip, "_context", new RejectingContext(cluster, reason));
        ProtoInternals.Set(gossip, "_pid", cluster.System.DeadLetterPid);
    }

    /// <summary>Replaces the check that Proto.Cluster registers when it starts a member.</summary>
    public static void SetTopologyConsensus(Cluster.MemberList members, IConsensusHandle<ulong> check) =>
        ProtoInternals.Set(ProtoInternals.Get(members, "_consensusManager")!, "_topologyConsensus", check);

    sealed class RejectingContext(Cluster.Cluster cluster, string reason) : RootContextDecorator(cluster.System.Root)
    {
        public override void Send(PID target, object message) => throw new NotSupportedException(reason);

        public override Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken) => message switch
        {
            // The shutdown sets a key, and the diagnostics include the snapshot.
            SetGossipStateKey { Key: GossipKeys.GracefullyLeft } => Task.FromResult<T>(default!),
            GetGossipStateSnapshot => Task.FromResult((T)(object)new GossipState()),
            _ => throw new NotSupportedException(reason),
        };

        public override Task StopAsync(PID pid) => Task.CompletedTask;
    }
}
