using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

public abstract record Discount;

public sealed record Percent(int Points) : Discount;

public sealed class BasketLine
{
    public required int Count { get; set; }
    public decimal Price { get; set; }
    public BasketState? Basket { get; set; }
}

/// <summary>The state in both systems.</summary>
public sealed class BasketState
{
    [JsonPropertyName("owner_name")]
    public string? Owner { get; set; }

    public List<BasketLine> Lines { get; set; } = [];
    public BasketLine? Last { get; set; }
    public Dictionary<string, string> Tags { get; set; } = [];
    public Dictionary<string, string>? SameTags { get; set; }
    public Dictionary<DayOfWeek, int[]> Hours { get; set; } = [];
    public Discount? Discount { get; set; }
    public byte[]? Photo { get; set; }
    public DateTimeOffset Created { get; set; }
    public TimeSpan Hold { get; set; }
    public (int Row, Guid Shelf) Position { get; set; }
    public object? Extra { get; set; }

    public static BasketState Of(string owner)
    {
        var state = new BasketState { Owner = owner, Discount = new Percent(10), Photo = [1, 255], Extra = 5L, Position = (3, Guid.AllBitsSet) };
        state.Lines = [new() { Count = 0, Price = 0.10m }, state.Last = new() { Count = 2, Price = 12345678901234567890.12m, Basket = state }];
        state.SameTags = state.Tags = new() { ["é/~"] = "😀" };
        (state.Created, state.Hold) = (new DateTimeOffset(2024, 2, 29, 1, 2, 3, TimeSpan.FromHours(2)), TimeSpan.FromHours(36));
        state.Hours[DayOfWeek.Monday] = [9, 17];
        return state;
    }

    public string Describe() => string.Join(' ', (object?[])
    [
        Owner, .. Lines.Select(line => (line.Count, line.Price, line == Last, line.Basket == this)), .. Tags, Tags == SameTags,
        .. Hours.Select(day => (day.Key, day.Value.Sum())), Discount, .. Photo ?? [], Created, Hold, Position, Extra is 5L,
    ]);
}

public interface IBasket : IGrain
{
    Task<string> Describe();
}

public sealed class BasketGrain : Grain<BasketState>, IBasket
{
    public Task<string> Describe() => Task.FromResult(State.Describe());
}

public interface IMeter : IGrain
{
    Task<long> Add(long amount);
}

/// <summary>Its state has another class than it had in Orleans.</summary>
public sealed class MeterGrain : Grain<ShelfState>, IMeter
{
    public Task<long> Add(long amount) => Task.FromResult(State.Total += amount);
}
