using System.Collections.Concurrent;
using ActorCluster.Protocol.Admin;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;
using Proto.Remote;

namespace ActorCluster.Client.Routing;

/// <summary>
/// Keeps the subscriptions of a client's actors alive. A node can send to a client only over a connection that the client has opened, and a topic
/// can start on any node, so a client with subscriptions stays connected to all of them.
/// </summary>
sealed class ClientSubscriptions(TimeSpan timeout, TimeProvider time)
{
    /// <summary>A topic waits more than twice as long before it drops a client.</summary>
    static readonly TimeSpan LongSilence = ProcessSubscriptions.CheckInterval * (ProcessSubscriptions.MaxMisses - 1) / 2;

    readonly ConcurrentDictionary<(string Topic, string Actor), bool> _subscriptions = new();

    /// <summary>When each node last responded.</summary>
    readonly ConcurrentDictionary<string, long> _heard = new(StringComparer.Ordinal);

    /// <summary>The nodes whose responses are awaited.</summary>
    readonly ConcurrentDictionary<string, bool> _asked = new(StringComparer.Ordinal);

    long _lastRound = time.GetTimestamp();

    public IClusterContext Watch(IClusterContext inner) => new Context(this, inner);

    /// <summary>Contacts each node. The client calls this regularly.</summary>
    public void KeepConnected(Cluster cluster)
    {
        var system = cluster.System;
        foreach (var (subscription, _) in _subscriptions)
        {
            var hasStopped = system.ProcessRegistry.Get(PID.FromAddress(system.Address, subscription.Actor)) == system.DeadLetter;
            if (hasStopped) _subscriptions.TryRemove(subscription, out _);
        }

        var addresses = _subscriptions.IsEmpty ? [] : Array.ConvertAll(cluster.MemberList.GetAllMembers(), member => member.Address);
        foreach (var gone in _heard.Keys.Except(addresses)) _heard.TryRemove(gone, out _);
        foreach (var address in addresses)
        {
            _heard.TryAdd(address, _lastRound);
            if (_asked.TryAdd(address, true)) _ = ContactAsync(cluster, address);
        }

        _lastRound = time.GetTimestamp();
    }

    /// <summary>Subscribes again after a long silence of a node, whose topics may have taken this client for dead.</summary>
    async Task ContactAsync(Cluster cluster, string address)
    {
        using var deadline = new CancellationTokenSource(timeout, time);
        Task contact = cluster.System.Root.RequestAsync<object>(PID.FromAddress(address, AdminClient.Actor), new GetMembers(), deadline.Token);
        await contact.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (contact.IsCompletedSuccessfully && _heard.TryGetValue(address, out var heard) && time.GetElapsedTime(heard) > LongSilence)
        {
            contact = Task.WhenAll(_subscriptions.Keys.Select(
                known => cluster.Subscribe(known.Topic, PID.FromAddress(cluster.System.Address, known.Actor), deadline.Token)));
            await contact.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        // After a failure, the next round tries again.
        if (contact.IsCompletedSuccessfully) _heard[address] = time.GetTimestamp();
        _asked.TryRemove(address, out _);
    }

    sealed class Context(ClientSubscriptions owner, IClusterContext inner) : IClusterContext
    {
        public Task<T?> RequestAsync<T>(ClusterIdentity clusterIdentity, object message, ISenderContext context, CancellationToken ct) =>
            Proto.MessageEnvelope.UnwrapMessage(message) is SubscribeRequest or UnsubscribeRequest
                ? RecordAsync<T>(clusterIdentity, message, context, ct)
                : inner.RequestAsync<T>(clusterIdentity, message, context, ct);

        async Task<T?> RecordAsync<T>(ClusterIdentity clusterIdentity, object message, ISenderContext context, CancellationToken ct)
        {
            var request = Proto.MessageEnvelope.UnwrapMessage(message);
            if (request is UnsubscribeRequest { Subscriber.Pid: { } leaving } && leaving.Address == context.System.Address)
                owner._subscriptions.TryRemove((clusterIdentity.Identity, leaving.Id), out _);

            var response = await inner.RequestAsync<T>(clusterIdentity, message, context, ct).ConfigureAwait(false);
            if (request is SubscribeRequest { Subscriber.Pid: { } joined } && joined.Address == context.System.Address)
                owner._subscriptions[(clusterIdentity.Identity, joined.Id)] = true;
            return response;
        }
    }
}
