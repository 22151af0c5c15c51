namespace Market.Grains;

public sealed class MemberState
{
    public HashSet<IFollower> Followers { get; } = [];

    public List<string> Inbox { get; } = [];
}

[Grain("member")]
public sealed class MemberGrain : Grain<MemberState>, IMember, IInbox
{
    public Task Follow(IMember author) => author.AddFollower(this.AsReference<IFollower>());

    public Task AddFollower(IFollower follower) => Task.FromResult(State.Followers.Add(follower));

    public Task<IFollower[]> Post(string text) => Post(text, 1);

    public async Task<IFollower[]> Post(string text, int times)
    {
        await Task.WhenAll(State.Followers.Select(follower => follower.Notify(string.Concat(Enumerable.Repeat(text, times)))));
        return [.. State.Followers];
    }

    public Task Notify(string text)
    {
        State.Inbox.Add(text);
        return Task.CompletedTask;
    }

    public Task<string[]> Read() => Task.FromResult(State.Inbox.ToArray());
}

public sealed class CacheState<T>
{
    public T? Value { get; set; }
}

public sealed class CacheGrain<T> : Grain<CacheState<T>>, ICache<T>
{
    public Task<T?> Swap(T value)
    {
        (var old, State.Value) = (State.Value, value);
        return Task.FromResult(old);
    }
}
