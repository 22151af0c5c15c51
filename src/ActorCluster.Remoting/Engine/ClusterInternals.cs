using System.Reflection;
using Proto.Cluster.Gossip;

namespace Proto.Remote;

/// <summary>
/// The members of Proto.Cluster 1.8 that are not public. Its only public choices are to start a member, whose heartbeats and shutdown compete with
/// those of ActorCluster, or a client, whose gossip throws <see cref="NullReferenceException"/>. Before either, most members are null.
/// </summary>
static class ClusterInternals
{
    const BindingFlags Any = BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic;

    /// <summary>Sets a property whose setter is private, internal or init-only.</summary>
    public static void Set(object owner, string property, object value) =>
        (owner.GetType().GetProperty(property, Any) ?? throw Missing(owner, property)).SetValue(owner, value);

    /// <summary>Completes <see cref="Cluster.Cluster.JoinedCluster"/>.</summary>
    public static void SetJoined(Cluster.Cluster cluster) =>
        ((TaskCompletionSource<bool>)Field(cluster, "_joinedClusterTcs").GetValue(cluster)!).TrySetResult(true);

    /// <summary>Spawns the actor that holds the gossip state.</summary>
    public static void SpawnGossipActor(Gossiper gossip) => Call(gossip, "StartGossipActorAsync", null, null);

    /// <summary>Starts the heartbeats, and the exchange of the gossip state.</summary>
    public static void StartGossipLoop(Gossiper gossip) => Call(gossip, "StartgossipLoopAsync");

    /// <summary>Makes every use of the gossip of a started client throw an exception that explains itself.</summary>
    public static void RejectGossip(Cluster.Cluster cluster, string reason)
    {
        var gossip = cluster.Gossip;
        Field(gossip, "_context").SetValue(gossip, new RejectingContext(cluster, reason));
        Field(gossip, "_pid").SetValue(gossip, cluster.System.DeadLetterPid);
    }

    static void Call(object owner, string method, params object?[] arguments) =>
        (owner.GetType().GetMethod(method, Any) ?? throw Missing(owner, method)).Invoke(owner, arguments);

    static FieldInfo Field(object owner, string name) => owner.GetType().GetField(name, Any) ?? throw Missing(owner, name);

    static NotSupportedException Missing(object owner, string member) =>
        new($"This version of Proto.Cluster has no member {owner.GetType().Name}.{member}. Reference version 1.8.");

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
