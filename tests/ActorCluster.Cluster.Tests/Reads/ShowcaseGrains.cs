using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Reads;

/// <summary>Has getters whose replies can be kept, and everything that can change what they return.</summary>
public interface IShowcase : IGrain
{
    [ReadOnly]
    Task<int> Price();

    Task<int> PriceInOrder();

    [ReadOnly]
    Task<int> PriceOf(int count);

    [ReadOnly]
    Task<long> Age();

    /// <summary>Returns the number of turns that the activation has had.</summary>
    [ReadOnly]
    Task<ulong> CountTurns();

    /// <summary>Adds the grain's instance to <see cref="ShowcaseGrain.Tracked"/>.</summary>
    [ReadOnly]
    Task Track();

    Task SetPrice(int price);

    Task SetPriceByReminder(int price);

    Task Delete();

    [Transaction]
    Task SetBothPrices(string other, int price);

    /// <summary>Sets the price, and returns what another grain's callbacks read. It then optionally fails.</summary>
    Task<(int, int)> SetPriceAndCallBack(string other, int price, bool fails);

    Task<(int, int)> ReadPrices(string other);
}

/// <summary>Has a state that refers to an object that changes without a turn.</summary>
public interface IWindow : IGrain
{
    Task Touch();

    [ReadOnly]
    Task<int> Temperature();
}

public interface IDoorman : IGrain
{
    [ReadOnly]
    Task<int> Guests();
}

public sealed class ShowcaseState
{
    public int Price { get; set; }

    [JsonIgnore]
    public long Age => TimeProvider.System.GetTimestamp() + Price;
}

public sealed class ShowcaseGrain : Grain<ShowcaseState>, IShowcase
{
    public static ConcurrentDictionary<string, WeakReference> Tracked { get; } = new(StringComparer.Ordinal);

    public Task<int> Price() => Task.FromResult(State.Price);

    public Task<int> PriceInOrder() => Task.FromResult(State.Price);

    public Task<int> PriceOf(int count) => Task.FromResult(State.Price * count);

    public Task<long> Age() => Task.FromResult(State.Age);

    public Task<ulong> CountTurns() => Task.FromResult(Turn.Current!.Number);

    public Task Track()
    {
        Tracked[Identity] = new WeakReference(this);
        return Task.CompletedTask;
    }

    public Task SetPrice(int price)
    {
        State.Price = price;
        return Task.CompletedTask;
    }

    public Task SetPriceByReminder(int price)
    {
        Remind("price", TimeSpan.Zero, me => me.Showcase(Identity).SetPrice(price));
        return Task.CompletedTask;
    }

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    public async Task SetBothPrices(string other, int price)
    {
        State.Price = price;
        await Grains.Showcase(other).SetPrice(price);
    }

    public async Task<(int, int)> SetPriceAndCallBack(string other, int price, bool fails)
    {
        State.Price = price;
        var prices = await Grains.Showcase(other).ReadPrices(Identity);
        return fails ? throw new InvalidOperationException("The price was declined.") : prices;
    }

    public async Task<(int, int)> ReadPrices(string other) =>
        (await Grains.Showcase(other).Price(), await Grains.Showcase(other).PriceInOrder());
}

public sealed class Weather
{
    public static Weather Shared { get; } = new();

    public int Temperature { get; set; }
}

public sealed class WindowState
{
    public int Touches { get; set; }

    [JsonIgnore]
    public Weather Outside { get; } = Weather.Shared;
}

public sealed class WindowGrain : Grain<WindowState>, IWindow
{
    public Task Touch() => Task.FromResult(++State.Touches);

    public Task<int> Temperature() => Task.FromResult(State.Outside.Temperature);
}

/// <summary>Is its own filter, which admits only the calls that have a pass.</summary>
public sealed class DoormanGrain : Grain<ShowcaseState>, IDoorman, IIncomingGrainFilter
{
    public Task<int> Guests() => Task.FromResult(State.Price);

    public Task InvokeAsync(IncomingGrainCall call, Func<Task> next) =>
        RequestContext.Get("pass") is null ? throw new GrainRefusedException("A pass is required.") : next();
}
