using System.Text.Json.Serialization;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Typed;

/// <summary>Strict JSON must have every value for which its type has no default.</summary>
public sealed class MissingValueTests
{
    [Theory]
    [InlineData("""{"First":{"Sku":"a"}}""", "Basket.First.Cents is missing")]
    [InlineData("""{"All":[{"Sku":"a","Cents":1},{"Sku":"b"}]}""", "Basket.All[1].Cents is missing")]
    [InlineData("""{"ByName":{"x":{"Sku":"a"}}}""", ".Cents is missing")]
    [InlineData("""{"Size":{"Width":1}}""", "Basket.Size.Height is missing")]
    [InlineData("""{"Pair":{"Item1":1}}""", "Basket.Pair.Item2 is missing")]
    [InlineData("""{"Payment":{"$type":"card"}}""", "Basket.Payment.expires is missing")]
    [InlineData("""{"Slot":{}}""", "Basket.Slot.Day")]
    [InlineData("""{"First":{"Sku":"a","cents":1}}""", "has no property 'cents'")]
    public void A_missing_value_is_rejected_by_name(string json, string text) => Assert.Contains(
        text, Assert.Throws<InvalidDataException>(() => GrainFormat.ParseJson<Basket>(json, isStrict: true)).Message, StringComparison.Ordinal);

    [Fact]
    public void A_missing_value_of_the_root_is_rejected() => Assert.Contains(
        "Purchase.Cents is missing",
        Assert.Throws<InvalidDataException>(() => GrainFormat.ParseJson<Purchase>("""{"Sku":"a"}""", isStrict: true)).Message,
        StringComparison.Ordinal);

    [Fact]
    public void A_value_that_is_optional_can_be_missing() =>
        Assert.Equal(new Optional(null, 0), GrainFormat.ParseJson<Optional>("{}", isStrict: true));

    [Fact]
    public void Without_strictness_only_a_required_member_must_be_present()
    {
        Assert.Equal(new Purchase("a", 0), GrainFormat.ParseJson<Purchase>("""{"Sku":"a"}""", isStrict: false));
        Assert.Equal(new Size(1, 0), GrainFormat.ParseJson<Basket>("""{"Size":{"Width":1}}""", isStrict: false).Size);
        var error = Assert.Throws<InvalidDataException>(() => GrainFormat.ParseJson<Basket>("""{"Slot":{}}""", isStrict: false));
        Assert.Contains("Slot.Day", error.Message);
    }

    [Fact]
    public void What_another_version_wrote_can_lack_a_value()
    {
        var json = ByteString.CopyFromUtf8("""{"Sku":"a"}""");
        Assert.Equal(new Purchase("a", 0), GrainFormat.Json<Purchase>().Read(json));
        Assert.Equal(new Purchase("a", 0), GrainFormat.VersionedJson<Purchase>().Read(json));
    }

    public sealed record Purchase(string Sku, long Cents);

    public readonly record struct Size(int Width, int Height);

    [JsonDerivedType(typeof(Card), "card")]
    public abstract record Payment;

    public sealed record Card([property: JsonPropertyName("expires")] DateOnly Expires) : Payment;

    public sealed record Slot
    {
        public required DayOfWeek Day { get; init; }
    }

    public sealed record Optional(
        int? Nullable, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] int Omitted, int Usual = 3)
    {
        public int Settable { get; set; } = 1;
    }

    public sealed record Basket(
        Purchase? First, Purchase[]? All, Dictionary<string, Purchase>? ByName, Size? Size, (int, int)? Pair, Payment? Payment, Slot? Slot);
}
