using System.Collections.Concurrent;
using Proto.Cluster;
using Proto.Cluster.PubSub;

namespace Proto.Remote;

/// <summary>
/// Throws the reason why a message of a cluster request or its reply could not cross the network, and warns of the types that worked only because
/// they did not have to.
/// </summary>
sealed class CheckedClusterContext(Cluster.Cluster cluster, IClusterContext inner) : IClusterContext
{
    readonly MessageTypes _types = cluster.System.Extensions.GetRequired<MessageTypes>();

    /// <summary>Whether each type that this process has sent or received is registered.</summary>
    readonly ConcurrentDictionary<Type, bool> _seen = new();

    public async Task<T?> RequestAsync<T>(ClusterIdentity clusterIdentity, object message, ISenderContext context, CancellationToken ct)
    {
        _types.Learn(typeof(T));
        var request = Proto.MessageEnvelope.UnwrapMessage(message);
        if (request is PubSubBatch batch) Check(batch, clusterIdentity);

        message = ProcessSubscriptions.WithOwner(message, cluster.System);
        var response = await inner.RequestAsync<Proto.MessageEnvelope>(clusterIdentity, message, context, ct).ConfigureAwait(false);
        if (response is null) return default;
        if (response.Message is GrainErrorResponse failed && MessageRejections.ErrorOf(failed, clusterIdentity.ToDiagnosticString()) is { } error)
            throw error;
        WarnIfUnregistered(request);
        WarnIfUnregistered(response.Message);
        if (response.Message is T reply) return reply;
        if (response is T envelope) return envelope;

        // Proto.Cluster treats a reply of another type as a timeout, and looks the actor up again.
        cluster.PidCache.TryRemove(clusterIdentity);
        return cluster.Config.LegacyRequestTimeoutBehavior
            ? default
            : throw new TimeoutException($"{clusterIdentity.ToDiagnosticString()} responded with {response.Message.GetType()}; expected {typeof(T)}");
    }

    /// <summary>A topic on this node would acknowledge a batch that its subscribers on other nodes cannot read.</summary>
    void Check(PubSubBatch batch, ClusterIdentity topic)
    {
        foreach (var message in batch.Envelopes)
        {
            if (!WarnIfUnregistered(message) || cluster.MemberList.GetOtherMembers().Length == 0) continue;
            var reason = _types.Problems.NotRegistered(message.GetType().ToString());
            _types.Problems.Rejected(reason);
            throw new UndeliveredException(topic.ToDiagnosticString(), reason);
        }
    }

    /// <summary>Warns once for each type, and returns whether it is unregistered.</summary>
    bool WarnIfUnregistered(object? message)
    {
        if (message is GrainRequestMessage request) message = request.RequestMessage;
        if (message is GrainResponseMessage response) message = response.ResponseMessage;
        if (message is null or IRootSerializable || _types.IsClient || _types.HasOtherSerializers) return false;
        var type = message.GetType();
        if (_seen.TryGetValue(type, out var isRegistered)) return !isRegistered;
        isRegistered = _types.Contains(type);
        if (_seen.TryAdd(type, isRegistered) && !isRegistered) _types.Problems.DeliveredLocally(type);
        return !isRegistered;
    }
}
