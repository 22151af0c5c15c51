using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Epoch = ActorCluster.Grains.Epoch;

namespace ActorCluster.Engine.Tests.InMemory;

/// <param name="Instance">The first epoch of the instance that replies.</param>
/// <param name="Moves">The moves that the instance has seen.</param>
/// <param name="Ticks">The ticks of its timer.</param>
public sealed record Score(Epoch Instance, int Moves, int Ticks);

public interface IMatch : IGrain
{
    Task<Score> Move();

    /// <summary>Also stores the move in a durable list, and reports it to a counter.</summary>
    Task<Score> MoveAndStore();

    /// <summary>Awaits before it first uses the list.</summary>
    Task<Score> StoreSlowly();

    /// <summary>Awaits, and then has another grain call back to make the move.</summary>
    Task<Score> MoveSlowly();

    Task<Score> MoveOf(IMatch other);

    Task End();

    [ReadOnly]
    Task<int> StoredMoves();

    [ReadOnly]
    Task<int> StoredMovesLater();

    /// <summary>Stores so much that the first read from a remote leader does not fetch the moves.</summary>
    Task FillFirstPage();
}

public sealed class MatchGrain(TimeProvider time) : InMemoryGrain, IMatch
{
    Epoch _instance;
    int _moves;
    int _ticks;

    public Task<Score> Move() => Task.FromResult(new Score(_instance, ++_moves, _ticks));

    public Task<Score> MoveAndStore()
    {
        GetList<int>("moves").Add(_moves);
        Send("counter", Identity, new CounterAdd { Amount = 1 });
        return Move();
    }

    public async Task<Score> StoreSlowly()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(300), time);
        await StoredMoves();
        return await MoveAndStore();
    }

    public async Task<Score> MoveSlowly()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(300), time);
        return await Grains.Match($"{Identity} referee").MoveOf(this.AsReference<IMatch>());
    }

    public Task<Score> MoveOf(IMatch other) => other.Move();

    public Task End()
    {
        DeactivateOnIdle();
        return Task.CompletedTask;
    }

    public Task<int> StoredMoves() => Task.FromResult(GetList<int>("moves").ToList().Count);

    public Task FillFirstPage()
    {
        GetList<string>("rules").Add(new string('x', 70_000));
        return Task.CompletedTask;
    }

    public async Task<int> StoredMovesLater()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(900), time);
        return await StoredMoves();
    }

    protected override Task OnActivateAsync(CancellationToken ct)
    {
        _instance = Epoch;
        StartTimer(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(1), () => { _ticks++; });
        return Task.CompletedTask;
    }
}
