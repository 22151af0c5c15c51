using ActorCluster.Grains;

namespace ActorCluster.Cli.Tests.Deploying.Version2;

public interface ITrolley : IGrain
{
    Task<int> Add(int count, int times = 1);

    Task<int> Twice();

    Task TwiceTomorrow();
}

public interface IPricer : IGrain
{
    Task<int> Net(int price);

    Task<int> Gross(int price);
}

public interface IShelf : IGrain
{
    Task<int> Fill(int count);

    [ReadOnly]
    Task<List<int>> Items(bool descending);
}

/// <summary>A second interface of <see cref="ShelfGrain"/>. No node hosts a kind of this name.</summary>
public interface IShelfAudit : IGrain
{
    [ReadOnly]
    Task<int> Count();
}

/// <summary>An interface that <see cref="ShelfGrain"/> inherits, although another application hosts the kind of this name.</summary>
public interface IRack : IGrain
{
    Task<string> HostedAs();
}

public sealed class TrolleyState
{
    public int Count { get; set; }
}

public sealed class TrolleyGrain : Grain<TrolleyState>, ITrolley
{
    public Task<int> Add(int count, int times = 1) => Task.FromResult(State.Count += count * times);

    public Task<int> Twice() => Task.FromResult(State.Count *= 2);

    public Task TwiceTomorrow()
    {
        Remind("twice", TimeSpan.FromDays(1), grains => grains.Trolley(Identity).Twice());
        return Task.CompletedTask;
    }
}

public sealed class PricerGrain : Grain<TrolleyState>, IPricer
{
    public Task<int> Net(int price) => Task.FromResult(price);

    public Task<int> Gross(int price) => Task.FromResult(price + 20);
}

public class RackGrain : Grain<TrolleyState>, IShelf, IRack
{
    protected DurableDictionary<int, int> Stock => GetDictionary<int, int>("stock");

    public Task<string> HostedAs() => Task.FromResult(Kind);

    public Task<int> Fill(int count)
    {
        for (var i = 0; i < count; i++) Stock.Add(Stock.Count, Stock.Count);
        return Task.FromResult(Stock.Count);
    }

    public Task<List<int>> Items(bool descending) => Task.FromResult((descending ? Stock.Descending() : Stock).Select(item => item.Value).ToList());
}

[Grain("shelf")]
public sealed class ShelfGrain : RackGrain, IShelfAudit
{
    public Task<int> Count() => Task.FromResult(Stock.Count);
}
