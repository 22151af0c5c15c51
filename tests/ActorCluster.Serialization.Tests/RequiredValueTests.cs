using System.ComponentModel;

namespace ActorCluster.Serialization.Tests;

/// <summary>JSON that a user has written must have each value that would otherwise silently become zero.</summary>
public sealed class RequiredValueTests
{
    [Fact]
    public void A_missing_property_of_a_value_type_is_rejected_at_any_depth()
    {
        Lacks<Settable>("{}");
        Lacks<Initialized>("""{"Sku":"a"}""");
        Lacks<Structure>("{}");
        Lacks<Holder<Settable>>("""{"Value":{}}""");
        Lacks<Holder<Structure?>>("""{"Value":{}}""");
        Lacks<List<Settable>>("""[{"Price":1},{}]""");
        Lacks<Dictionary<string, Settable>>("""{"a":{}}""");
        Lacks<Offer>("{}");
    }

    [Fact]
    public void A_property_with_a_default_is_optional()
    {
        var read = GrainFormat.ParseJson<Optional>("""{"Price":2}""");
        Assert.Equal((1, null, false, 4, 0), (read.Count, read.Discount, read.IsGift, read.Total, read.Rank));
        Assert.Equal(0, GrainFormat.ParseJson<Settable>("""{"Price":0}""").Price);
        Assert.Equal(0, GrainFormat.ParseJson<Settable>("{}", isStrict: false).Price);
    }

    [Fact]
    public void A_constructor_parameter_that_cannot_be_null_is_required()
    {
        Lacks<Label>("{}");
        Lacks<List<Label>>("""[{"Note":"a"}]""");
        Assert.Empty(GrainFormat.ParseJson<Label>("""{"Price":"free"}""").Tags);
    }

    static void Lacks<T>(string json) => Assert.Contains(
        "Price is missing", Assert.Throws<InvalidDataException>(() => GrainFormat.ParseJson<T>(json)).Message, StringComparison.Ordinal);

    sealed class Settable
    {
        public decimal Price { get; set; }
    }

    sealed record Initialized(string Sku)
    {
        public decimal Price { get; init; }
    }

    sealed record Label(string Price, string? Note, List<string> Tags, string Unit = "")
    {
        public List<string> Tags { get; } = Tags ?? [];
    }

    struct Structure
    {
        public decimal Price { get; set; }
    }

    [System.Runtime.CompilerServices.Union]
    readonly struct Offer
    {
        public Offer(Settable value) => Value = value;

        public Offer(int value) => Value = value;

        public object? Value { get; }
    }

    sealed record Optional(int Price, int Rank = 0)
    {
        public int Count { get; set; } = 1;

        public Guid Id { get; init; } = Guid.NewGuid();

        public int Total { get; init; } = 2 * Price;

        public decimal? Discount { get; set; }

        [DefaultValue(false)]
        public bool IsGift { get; set; }

        public int Views { get; private set; }
    }
}
