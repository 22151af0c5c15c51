using System.Collections.Immutable;
using Proto;
using Proto.Cluster;
using Proto.Cluster.PubSub;
using Proto.Remote;

namespace ActorCluster;

/// <summary>
/// The default topic of Proto.Cluster's pub/sub. Unlike <see cref="TopicActor"/>, it acknowledges only the subscriptions that it has stored, and
/// keeps that of an actor for as long as the actor's process lives, also while that is unreachable.
/// </summary>
sealed class DurableTopic(StoredSubscribers subscriptions, SubscriberProcesses processes, TimeProvider time) : IActor
{
    bool _isChecking, _hasFailed;

    public async Task ReceiveAsync(IContext context)
    {
        switch (context.Message)
        {
            case Started:
                await subscriptions.LoadAsync(context.ClusterIdentity()!.Identity).ConfigureAwait(false);
                CheckLater(context);
                break;
            case Initialize initialize:
                if (initialize.IdleTimeout is { } idle) context.SetReceiveTimeout(idle.ToTimeSpan());
                context.Respond(new Acknowledge());
                break;
            case ReceiveTimeout:
                context.Stop(context.Self);
                break;
            case SubscribeRequest request:
                await SubscribeAsync(context, request.Subscriber).ConfigureAwait(false);
                break;
            case UnsubscribeRequest request:
                await RemoveAsync(context, [request.Subscriber], new UnsubscribeResponse()).ConfigureAwait(false);
                break;
            case NotifyAboutFailingSubscribersRequest report:
                // The subscriber's own process has found that it has stopped.
                var stopped = report.InvalidDeliveries.Where(failed => failed is { Status: DeliveryStatus.SubscriberNoLongerReachable });
                await RemoveAsync(context, stopped.Select(failed => failed.Subscriber), new NotifyAboutFailingSubscribersResponse())
                    .ConfigureAwait(false);
                break;
            case PubSubBatch batch:
                await PublishAsync(context, batch).ConfigureAwait(false);
                break;
            case DeadLetterResponse { Target: { } target }:
                processes.NoteUnreachable(target);
                break;
        }
    }

    static PID DeliveryAt(string address) => PID.FromAddress(address, PubSubExtension.PubSubDeliveryName);

    /// <summary>Returns the node that probably runs a virtual actor. Any node can deliver to it, but that one needs no further hop.</summary>
    static async Task<string> AddressOfAsync(Cluster cluster, ClusterIdentity identity)
    {
        if (cluster.PidCache.TryGet(identity, out var cached)) return cached.Address;

        // One subscriber that cannot be activated must not fail the publication for the others.
        var lookup = cluster.GetAsync(identity, CancellationTokens.FromSeconds(1));
        await ((Task)lookup).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!lookup.IsCompletedSuccessfully || await lookup.ConfigureAwait(false) is not { } pid) return cluster.System.Address;
        cluster.PidCache.TryAdd(identity, pid);
        return pid.Address;
    }

    async Task SubscribeAsync(IContext context, SubscriberIdentity subscriber)
    {
        if (processes.ToStored(subscriber, context.Headers) is not { } stored)
        {
            // This node has not heard of the subscriber's node yet. The caller retries.
            context.ReenterAfter(Task.Delay(TimeSpan.FromMilliseconds(50), time), () => context.Respond(Retry(context)));
            return;
        }

        await SaveAsync(context, subscriptions.All.Add(stored), new SubscribeResponse()).ConfigureAwait(false);
        CheckLater(context);
    }

    Task RemoveAsync(IContext context, IEnumerable<SubscriberIdentity> subscribers, object response) => SaveAsync(
        context,
        subscriptions.All.Except(subscribers.Select(subscriber => processes.ToStored(subscriber, context.Headers)).OfType<SubscriberIdentity>()),
        response);

    /// <summary>After a failed write, the caller is made to retry with the next activation, which reads what is stored.</summary>
    async Task SaveAsync(IContext context, ImmutableHashSet<SubscriberIdentity> next, object? response)
    {
        _hasFailed = _hasFailed || !await subscriptions.TrySaveAsync(next).ConfigureAwait(false);
        if (response is not null) context.Respond(_hasFailed ? Retry(context) : response);
        if (_hasFailed) context.Stop(context.Self);
    }

    static DeadLetterResponse Retry(IContext context) => new() { Target = context.Self };

    async Task PublishAsync(IContext context, PubSubBatch batch)
    {
        var cluster = context.Cluster();
        var targets = await Task.WhenAll(subscriptions.All.Select(LocateAsync)).ConfigureAwait(false);
        foreach (var node in targets.Where(target => target.Address is not null).GroupBy(target => target.Address!, StringComparer.Ordinal))
        {
            var subscribers = new Subscribers { Subscribers_ = { node.Select(target => target.Subscriber) } };
            context.Request(DeliveryAt(node.Key), new DeliverBatchRequest(subscribers, batch, subscriptions.Topic));
        }

        context.Respond(new PublishResponse());

        async Task<(string? Address, SubscriberIdentity Subscriber)> LocateAsync(SubscriberIdentity stored)
        {
            if (stored.Pid is not { } pid) return (await AddressOfAsync(cluster, stored.ClusterIdentity.Clone()).ConfigureAwait(false), stored);
            return processes.AddressOf(pid.Address) is { } address ? (address, new() { Pid = PID.FromAddress(address, pid.Id) }) : (null, stored);
        }
    }

    /// <summary>Looks for processes that have ended, for as long as any has a subscription. The timer does not keep the topic active.</summary>
    void CheckLater(IContext context)
    {
        var owners = subscriptions.All.Select(subscriber => subscriber.Pid?.Address).OfType<string>();
        if (_isChecking || !owners.Any()) return;
        _isChecking = true;
        context.ReenterAfter(Task.Delay(ProcessSubscriptions.CheckInterval, time, context.CancellationToken), async delay =>
        {
            if (delay.IsCanceled) return;
            var living = subscriptions.All.Select(subscriber => subscriber.Pid?.Address).OfType<string>().ToHashSet(StringComparer.Ordinal);
            var ended = processes.FindEnded(living);
            var remaining = subscriptions.All.Except(subscriptions.All.Where(subscriber => subscriber.Pid is { } pid && ended.Contains(pid.Address)));
            await SaveAsync(context, remaining, response: null).ConfigureAwait(false);

            // The delivery actor ignores this message, but it returns as a dead letter if the client is not connected.
            foreach (var client in living.Except(ended).Where(SubscriberProcesses.IsClient)) context.Request(DeliveryAt(client), new Acknowledge());
            _isChecking = false;
            CheckLater(context);
        });
    }
}
