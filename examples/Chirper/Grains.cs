using System.Collections.Immutable;
using ActorCluster;
using ActorCluster.Grains;

namespace Chirper;

public sealed class AccountState
{
    public HashSet<string> Following { get; init; } = [];

    public Dictionary<string, IChirperSubscriber> Followers { get; init; } = [];

    public Queue<ChirperMessage> Published { get; init; } = [];

    public Queue<ChirperMessage> Received { get; init; } = [];

    public ObserverManager<IChirperViewer> Viewers { get; init; } = new();
}

/// <summary>The account is reentrant, because two users who follow each other wait for each other when they post at the same time.</summary>
[Reentrant]
public sealed class ChirperAccount : Grain<AccountState>, IChirperAccount
{
    const int KeptChirps = 100;
    const int MaxChirpLength = 280;

    public async ValueTask PublishMessageAsync(string chirpMessage)
    {
        if (chirpMessage.Length > MaxChirpLength) throw new GrainRefusedException($"A chirp has at most {MaxChirpLength} characters.");
        var chirp = new ChirperMessage(chirpMessage, Now, Identity);
        Append(State.Published, chirp);
        await Task.WhenAll(State.Followers.Values.Select(follower => follower.NewChirpAsync(chirp)));
    }

    public Task NewChirpAsync(ChirperMessage chirp)
    {
        Append(State.Received, chirp);
        return Task.CompletedTask;
    }

    public async ValueTask FollowUserIdAsync(string userNameToFollow)
    {
        await Grains.GetGrain<IChirperPublisher>(userNameToFollow).AddFollowerAsync(Identity, this.AsReference<IChirperSubscriber>());
        if (State.Following.Add(userNameToFollow)) State.Viewers.Notify(viewer => viewer.SubscriptionAdded(userNameToFollow));
    }

    public async ValueTask UnfollowUserIdAsync(string userNameToUnfollow)
    {
        await Grains.GetGrain<IChirperPublisher>(userNameToUnfollow).RemoveFollowerAsync(Identity);
        if (State.Following.Remove(userNameToUnfollow)) State.Viewers.Notify(viewer => viewer.SubscriptionRemoved(userNameToUnfollow));
    }

    public ValueTask AddFollowerAsync(string userName, IChirperSubscriber subscriber)
    {
        if (State.Followers.TryAdd(userName, subscriber)) State.Viewers.Notify(viewer => viewer.NewFollower(userName));
        return default;
    }

    public ValueTask RemoveFollowerAsync(string userName)
    {
        State.Followers.Remove(userName);
        return default;
    }

    public ValueTask SubscribeAsync(IChirperViewer viewer)
    {
        State.Viewers.Subscribe(viewer);
        return default;
    }

    public ValueTask UnsubscribeAsync(IChirperViewer viewer)
    {
        State.Viewers.Unsubscribe(viewer);
        return default;
    }

    public ValueTask<ImmutableList<string>> GetFollowingListAsync() => new([.. State.Following]);

    public ValueTask<ImmutableList<string>> GetFollowersListAsync() => new([.. State.Followers.Keys]);

    public ValueTask<ImmutableList<ChirperMessage>> GetPublishedMessagesAsync(int n, int start) => new([.. State.Published.Skip(start).Take(n)]);

    public ValueTask<ImmutableList<ChirperMessage>> GetReceivedMessagesAsync(int n, int start) => new([.. State.Received.Skip(start).Take(n)]);

    void Append(Queue<ChirperMessage> timeline, ChirperMessage chirp)
    {
        if (timeline.Count == KeptChirps) timeline.Dequeue();
        timeline.Enqueue(chirp);
        State.Viewers.Notify(viewer => viewer.NewChirp(chirp));
    }
}
