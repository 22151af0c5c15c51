using System.Collections.Immutable;
using ActorCluster;

namespace Chirper;

public sealed record ChirperMessage(string Message, DateTimeOffset Timestamp, string PublisherUserName)
{
    public Guid MessageId { get; } = Guid.NewGuid();
}

/// <summary>The side of an account that its followers call.</summary>
public interface IChirperPublisher : IGrainWithStringKey
{
    ValueTask<ImmutableList<ChirperMessage>> GetPublishedMessagesAsync(int n = 10, int start = 0);

    ValueTask AddFollowerAsync(string userName, IChirperSubscriber subscriber);

    ValueTask RemoveFollowerAsync(string userName);
}

/// <summary>The side of an account that receives the chirps of those it follows.</summary>
public interface IChirperSubscriber : IGrainWithStringKey
{
    Task NewChirpAsync(ChirperMessage chirp);
}

/// <summary>One user's account. The key is the user's name.</summary>
public interface IChirperAccount : IChirperPublisher, IChirperSubscriber
{
    [Transaction]
    ValueTask FollowUserIdAsync(string userNameToFollow);

    [Transaction]
    ValueTask UnfollowUserIdAsync(string userNameToUnfollow);

    ValueTask<ImmutableList<string>> GetFollowingListAsync();

    ValueTask<ImmutableList<string>> GetFollowersListAsync();

    ValueTask PublishMessageAsync(string chirpMessage);

    ValueTask<ImmutableList<ChirperMessage>> GetReceivedMessagesAsync(int n = 10, int start = 0);

    ValueTask SubscribeAsync(IChirperViewer viewer);

    ValueTask UnsubscribeAsync(IChirperViewer viewer);
}

/// <summary>The callbacks of a client that observes an account.</summary>
public interface IChirperViewer : IGrainObserver
{
    void NewChirp(ChirperMessage message);

    void SubscriptionAdded(string username);

    void SubscriptionRemoved(string username);

    void NewFollower(string username);
}
