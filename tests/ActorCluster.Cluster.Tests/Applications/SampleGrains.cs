using System.Runtime.CompilerServices;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Applications;

public interface ITally : IGrain
{
    Task<int> Add();

    /// <summary>Adds to another tally through a stored message.</summary>
    Task SendTo(string other);

    Task AddAfter(int milliseconds);

    [ReadOnly]
    Task<int> Count();

    IAsyncEnumerable<int> CountTo(int last, CancellationToken ct = default);
}

public sealed class TallyState
{
    public int Count { get; set; }
}

public sealed class TallyGrain : Grain<TallyState>, ITally
{
    public async Task<int> Add()
    {
        await Task.Yield();
        return ++State.Count;
    }

    public Task SendTo(string other)
    {
        Send(grains => grains.Tally(other).Add());
        return Task.CompletedTask;
    }

    public Task AddAfter(int milliseconds)
    {
        Remind("add", TimeSpan.FromMilliseconds(milliseconds), grains => grains.Tally(Identity).Add());
        return Task.CompletedTask;
    }

    public Task<int> Count() => Task.FromResult(State.Count);

    public async IAsyncEnumerable<int> CountTo(int last, [EnumeratorCancellation] CancellationToken ct = default)
    {
        for (var number = 1; number <= last; number++)
        {
            await Task.Yield();
            yield return number;
        }
    }
}

public interface IPage : IGrain
{
    Task Write(string text);

    [ReadOnly]
    Task<int> Length();
}

public sealed class PageState
{
    public string Text { get; set; } = "";
}

public sealed class PageGrain : Grain<PageState>, IPage
{
    public Task Write(string text) => Task.FromResult(State.Text = text);

    public Task<int> Length() => Task.FromResult(State.Text.Length);
}

public interface ILobby : IGrain
{
    Task<int> Enter();
}

public sealed class LobbyGrain : InMemoryGrain, ILobby
{
    int _visitors;

    public Task<int> Enter() => Task.FromResult(++_visitors);
}

public interface IDoubler : IGrain
{
    Task<int> Twice(int number);
}

[KindOptions(Workers = 2)]
public sealed class DoublerGrain : InMemoryGrain, IDoubler
{
    public Task<int> Twice(int number) => Task.FromResult(2 * number);
}
