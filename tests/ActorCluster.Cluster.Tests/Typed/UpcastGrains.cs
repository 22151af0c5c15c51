using System.Collections.Concurrent;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Typed.Upcasts;

public interface IRetail : IGrain
{
    Task<string> Price();

    ValueTask Order(string sku, int count, CancellationToken ct = default);

    IAsyncEnumerable<string> Offers();

    Task<string> Shared();
}

public interface IWholesale : IGrain
{
    [ReadOnly]
    Task<string> Price();
}

/// <summary>A base that is not a grain interface has no reference class and no wire name of its own.</summary>
public interface IListed<T>
{
    Task<string> Price();
}

public interface IDescribed
{
    Task<string> Describe(string item) => Task.FromResult("default " + item);
}

public interface IBoth : IRetail, IWholesale, Export.IRetail, IListed<int>, IListed<string>, IDescribed
{
    new Task<string> Price();

    new ValueTask Order(string article, int amount, CancellationToken token);

    new IAsyncEnumerable<string> Offers();

    [Repeatable]
    new Task<string> Shared();

    new Task<string> Describe(string item);

    Task<string> IListed<int>.Price() => Task.FromResult("default of both");

    Task<string> Through(IBoth other);

    Task Schedule(string how);

    Task<int> RetailPrices();
}

public interface IOutlet : IBoth
{
    new Task<string> Price();
}

public sealed class Sales
{
    readonly ConcurrentDictionary<string, TaskCompletionSource<string>> _orders = new(StringComparer.Ordinal);

    public TaskCompletionSource<string> OrderOf(string identity) =>
        _orders.GetOrAdd(identity, _ => new(TaskCreationOptions.RunContinuationsAsynchronously));
}

public sealed class Tally
{
    public int Count { get; set; }
}

[Grain("both")]
public sealed class BothGrain(Sales sales) : Grain<Tally>, IOutlet
{
    Task<string> IOutlet.Price() => Task.FromResult("outlet");

    Task<string> IBoth.Price() => Task.FromResult("both");

    /// <summary>The other implementations only read, and one declaration is read-only, but this method is not.</summary>
    Task<string> IRetail.Price()
    {
        State.Count++;
        return Task.FromResult("retail");
    }

    Task<string> IWholesale.Price() => Task.FromResult("wholesale");

    Task<string> Export.IRetail.Price() => Task.FromResult("export");

    Task<string> IListed<string>.Price() => Task.FromResult("listed");

    public ValueTask Order(string article, int amount, CancellationToken token) => Note($"both {article} {amount}");

    ValueTask IRetail.Order(string sku, int count, CancellationToken ct) => Note($"retail {sku} {count}");

    public IAsyncEnumerable<string> Offers() => AsyncEnumerable.Repeat("both", 2);

    IAsyncEnumerable<string> IRetail.Offers() => AsyncEnumerable.Repeat("retail", 2);

    public Task<string> Shared() => Task.FromResult($"shared {++State.Count}");

    Task<string> IBoth.Describe(string item) => Task.FromResult("both " + item);

    public async Task<string> Through(IBoth other) => $"{await ((IRetail)other).Price()} {await other.Price()}";

    public Task Schedule(string how)
    {
        if (how == "send") Send(Call);
        else if (how == "keyed send") Send(to => Call(to.Once("order")));
        else if (how == "reminder") Remind("order", TimeSpan.Zero, Call);
        else StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, Call);
        return Task.CompletedTask;

        Task Call(IGrainCaller to) => ((IRetail)to.Both(Identity)).Order("tea", 2).AsTask();
    }

    public Task<int> RetailPrices() => Task.FromResult(State.Count);

    ValueTask Note(string order)
    {
        sales.OrderOf(Identity).TrySetResult(order);
        return default;
    }
}
