using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>Each method stands for one version of the same method. It returns the arguments that arrived, by wire name.</summary>
public interface ISignatures : IGrain
{
    Task<string> None();

    Task<string> Count(int count);

    Task<string> OptionalCount(int count = 1);

    Task<string> OptionalBonus(int bonus = 0, int count = 1);

    Task<string> CountNote(int count, string? note);

    Task<string> Sku(string sku, int count);

    Task<string> Reordered(int count, string sku);

    Task<string> Renamed(string sku, int quantity);

    Task<string> RenamedOptional(string sku, int quantity = 0);

    Task<string> Pinned(string sku, [WireName("count")] int quantity);

    Task<string> Gift(string sku, int count, bool wrap = true);

    Task<string> AddedGift(string sku, int count, [WireAdded] bool wrap = true);

    Task<string> AddedCount([WireAdded] int count = 1);

    Task<string> Line(Line line);

    Task<string> LineCount(Line line, int count = 1);

    Task<string> AddedLineCount(Line line, [WireAdded] int count = 1);

    Task<string> Tags(Dictionary<string, int> tags);

    Task<string> TagsCount(Dictionary<string, int> tags, int count = 1);

    Task<string> Bag(Dictionary<string, JsonElement> bag);

    Task<string> BagCount(Dictionary<string, JsonElement> bag, int count = 1);

    Task<string> Aliased(string sku, [WireAlias("count")] int quantity);

    [WireRemoved("sku")]
    Task<string> Removed(int count);

    Task<string> Defaults(
        string sku, DayOfWeek? day = DayOfWeek.Friday, decimal price = 1.5m, string text = "a\"b", TimeSpan wait = default,
        long big = long.MinValue, float part = 0.1f);
}

/// <summary>Its JSON name for the quantity is also the name of a parameter.</summary>
public sealed record Line(string Sku, [property: JsonPropertyName("count")] int Quantity);

public sealed class Tally
{
    public int Count { get; set; }
}

public sealed class SignatureGrain : Grain<Tally>, ISignatures
{
    public Task<string> None() => Echo(new { });

    public Task<string> Count(int count) => Echo(new { count });

    public Task<string> OptionalCount(int count) => Echo(new { count });

    public Task<string> OptionalBonus(int bonus, int count) => Echo(new { bonus, count });

    public Task<string> CountNote(int count, string? note) => Echo(new { count, note });

    public Task<string> Sku(string sku, int count) => Echo(new { sku, count });

    public Task<string> Reordered(int count, string sku) => Echo(new { sku, count });

    public Task<string> Renamed(string sku, int quantity) => Echo(new { sku, quantity });

    public Task<string> RenamedOptional(string sku, int quantity) => Echo(new { sku, quantity });

    public Task<string> Pinned(string sku, int quantity) => Echo(new { sku, count = quantity });

    public Task<string> Gift(string sku, int count, bool wrap) => Echo(new { sku, count, wrap });

    public Task<string> AddedGift(string sku, int count, bool wrap) => Echo(new { sku, count, wrap });

    public Task<string> AddedCount(int count) => Echo(new { count });

    public Task<string> Line(Line line) => Echo(new { line });

    public Task<string> LineCount(Line line, int count) => Echo(new { line, count });

    public Task<string> AddedLineCount(Line line, int count) => Echo(new { line, count });

    public Task<string> Tags(Dictionary<string, int> tags) => Echo(new { tags });

    public Task<string> TagsCount(Dictionary<string, int> tags, int count) => Echo(new { tags, count });

    public Task<string> Bag(Dictionary<string, JsonElement> bag) => Echo(new { bag });

    public Task<string> BagCount(Dictionary<string, JsonElement> bag, int count) => Echo(new { bag, count });

    public Task<string> Aliased(string sku, int quantity) => Echo(new { sku, count = quantity });

    public Task<string> Removed(int count) => Echo(new { count });

    public Task<string> Defaults(string sku, DayOfWeek? day, decimal price, string text, TimeSpan wait, long big, float part) =>
        Echo(new { sku, day, price, text, wait, big, part });

    Task<string> Echo<T>(T arguments)
    {
        State.Count++;
        return Task.FromResult(JsonSerializer.Serialize(arguments));
    }
}
