namespace Market.Contracts;

public interface IInbox : IGrain
{
    [ReadOnly]
    Task<string[]> Read();
}

public interface IMember : IFollower
{
    Task Follow(IMember author);

    Task AddFollower(IFollower follower);

    Task<IFollower[]> Post(string text);

    Task<IFollower[]> Post(string text, int times);
}

public interface ICache<T> : IGrain
{
    Task<T?> Swap(T value);
}
