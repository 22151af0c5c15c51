using Proto.Cluster.PubSub;

namespace Proto.Remote;

/// <summary>What a topic and the processes of its subscribers agree on, so that a subscription lasts as long as its process.</summary>
static class ProcessSubscriptions
{
    /// <summary>The number of consecutive checks that must miss a process before a topic drops its subscriptions.</summary>
    public const int MaxMisses = 5;

    const string OwnerHeader = "actorcluster-process";

    /// <summary>The interval at which a topic checks the processes of its subscribers.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(30);

    /// <summary>
    /// Has a request for an actor of this process name the process. The topic's node may still know the previous process at the same address.
    /// </summary>
    public static object WithOwner(object message, ActorSystem system)
    {
        var subscriber = Proto.MessageEnvelope.UnwrapMessage(message) switch
        {
            SubscribeRequest request => request.Subscriber,
            UnsubscribeRequest request => request.Subscriber,
            NotifyAboutFailingSubscribersRequest report =>
                report.InvalidDeliveries.FirstOrDefault(failed => failed.Subscriber.Pid is not null)?.Subscriber,
            _ => null,
        };
        return subscriber?.Pid?.Address == system.Address ? Proto.MessageEnvelope.Wrap(message).WithHeader(OwnerHeader, system.Id) : message;
    }

    /// <summary>Returns the process that a request names, or null.</summary>
    public static string? OwnerIn(Proto.MessageHeader headers) => headers.GetValueOrDefault(OwnerHeader);
}
