using System.Numerics;
using System.Text.Json;
using System.Text.Json.Serialization;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>Release 0.2.0 wrote and read with <see cref="JsonSerializer"/> alone, so that class stands for the release here.</summary>
public partial class CompatibilityTests
{
    static readonly Annotated Example = new("a<b>é", 5)
    {
        Day = DayOfWeek.Friday,
        MaybeDay = DayOfWeek.Monday,
        Quoted = [1, 2],
        Pet = new Cat(9),
        At = DateTimeOffset.FromUnixTimeSeconds(1000),
        Needed = 1,
        Extra = new() { ["other"] = JsonElement.Parse("[1]") },
        Bytes = [1, 2],
        ByDay = new() { [DayOfWeek.Monday] = 1.50m },
    };

    [Fact]
    public void Types_that_worked_have_the_same_json()
    {
        var released = JsonSerializer.Serialize(Example);
        Assert.Equal(released, Json(Example));
        Assert.Equal(released, JsonSerializer.Serialize(Read<Annotated>(released)));
    }

    [Fact]
    public void Types_that_worked_have_the_same_json_with_a_generated_context()
    {
        var released = JsonSerializer.Serialize(Example, CamelContext.Default.Annotated);
        Assert.Equal(released, Json(Example, typeof(ICamel)));
        Assert.Equal(released, JsonSerializer.Serialize(Read<Annotated>(released, typeof(ICamel)), CamelContext.Default.Annotated));
    }

    [Fact]
    public void A_generated_context_gets_the_same_guarantees()
    {
        var ledger = new Ledger { Pair = (1, DayOfWeek.Friday), Totals = { ["Apple"] = 1 } };
        ledger.Book(5);
        var json = Json(ledger, typeof(ICamel));
        Assert.Contains("""{"balance":5,"totals":{"apple":1}""", json, StringComparison.Ordinal);
        Assert.Contains("""{"item1":1,"item2":"Friday"}""", json, StringComparison.Ordinal);
        Assert.Equal(GraphDump.Of(ledger), GraphDump.Of(Read<Ledger>(json, typeof(ICamel))));
    }

    [Fact]
    public void The_release_reads_json_with_metadata()
    {
        var map = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["a"] = 1 };
        Assert.Equal(map, JsonSerializer.Deserialize<Dictionary<string, int>>(Json(map)));
        Assert.Equal(map, JsonSerializer.Deserialize<Holder<Dictionary<string, int>>>(Json(new Holder<Dictionary<string, int>>(map)))!.Value);
        var cat = new Cat(9) { Name = "Tom" };
        Assert.Equal([cat, cat], JsonSerializer.Deserialize<List<Pet>>(Json<List<Pet>>([cat, cat])));
    }

    [Fact]
    public void Json_that_the_release_stored_for_types_that_did_not_round_trip_still_reads()
    {
        var stored = new Lossy { Undo = new([1, 2, 3]), Big = 5, Pair = (1, 2), Names = new() { ["a"] = 1, ["A"] = 2 } };
        stored.Queue.Enqueue("a", 1);
        stored.Plugins.Add(new Plugin());
        var read = ReadState<Lossy>(JsonSerializer.Serialize(stored));
        Assert.Equal((3, 2, 0), (read.Undo.Peek(), read.Names.Count, read.Plugins.Count));
        Assert.IsType<Plugin>(read.Main);
        Survives(read);
    }

    [Fact]
    public void Attributes_that_validate_input_still_apply()
    {
        Assert.Contains("Needed", Assert.Throws<InvalidDataException>(() => Read<Annotated>("{}")).Message, StringComparison.Ordinal);
        Assert.Contains("typo", Assert.Throws<InvalidDataException>(() => Read<Strict>("""{"typo":1}""")).Message, StringComparison.Ordinal);
        Assert.Contains(
            "Holder<Int32>.Value",
            Assert.Throws<InvalidDataException>(() => Read<Holder<int>>("""{"Value":"1"}""")).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_member_that_is_ignored_on_reading_cannot_be_set() =>
        Assert.Equal("""{"IsAdmin":false}""", Json(Read<Guarded>("""{"IsAdmin":true,"Secret":"a"}""")));

    [Fact]
    public void An_unrecognized_discriminator_that_the_type_tolerates_is_preserved()
    {
        const string stored = """{"$type":"newer","Size":1,"x":2}""";
        Assert.Equal(stored, Change<Tolerant>(stored, value => value));
    }

    [Fact]
    public void A_non_generic_collection_is_rejected_if_its_elements_would_change_their_type() =>
        Assert.Contains("ArrayList[0]", Rejection(new System.Collections.ArrayList { 1 }), StringComparison.Ordinal);

    [Fact]
    public void An_unknown_enum_name_is_never_read_as_another_value() => Assert.IsType<NotDeployedException>(
        Assert.Throws<InvalidDataException>(() => Read<Annotated>("""{"Needed":1,"Day":"Someday"}""")).GetBaseException());

    [Fact]
    public void A_converter_may_round_a_scalar_but_may_not_drop_a_member()
    {
        Assert.Equal(Example.At, Copy(Example with { At = Example.At.AddMilliseconds(5) }).At);
        Assert.Matches(@"^Holder<Money>\.Value .*converter does not restore Money\.Currency", Rejection(new Holder<Money>(new(1, "EUR"))));
    }

    [Fact]
    public void Options_that_preserve_references_keep_their_format()
    {
        var options = new JsonSerializerOptions(JsonSerializerOptions.Default) { ReferenceHandler = ReferenceHandler.Preserve };
        var value = new Holder<List<int>>([1]);
        var serializer = new ActorCluster.Serialization.GraphSerializer(options, ActorCluster.Serialization.Purpose.State);
        Assert.Equal(
            JsonSerializer.SerializeToUtf8Bytes(new[] { value.Value }, options), serializer.Write(typeof(List<int>[]), new[] { value.Value }));
    }

    internal sealed record Annotated([property: JsonPropertyName("n")] string Name, int Count = 3)
    {
        [JsonConverter(typeof(JsonStringEnumConverter<DayOfWeek>))]
        public DayOfWeek Day { get; init; }

        [JsonConverter(typeof(JsonStringEnumConverter<DayOfWeek>))]
        public DayOfWeek? MaybeDay { get; init; }

        [JsonNumberHandling(JsonNumberHandling.WriteAsString | JsonNumberHandling.AllowReadingFromString)]
        public List<long>? Quoted { get; init; }

        [JsonPropertyOrder(-1)]
        public Pet? Pet { get; init; }

        [JsonConverter(typeof(UnixSeconds))]
        public DateTimeOffset At { get; init; }

        public required int Needed { get; init; }

        [JsonIgnore]
        public Action? Skipped { get; set; } = () => { };

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Optional { get; init; }

        public byte[]? Bytes { get; init; }

        public Dictionary<DayOfWeek, decimal>? ByDay { get; init; }

        public int Doubled => 2 * Count;

        public IEnumerable<string> Words => Name.Split('<');

        [JsonExtensionData]
        public Dictionary<string, JsonElement>? Extra { get; set; }
    }

    [JsonDerivedType(typeof(Cat), "cat")]
    internal record Pet
    {
        public string? Name { get; set; }
    }

    internal sealed record Cat(int Lives) : Pet;

    internal sealed class Ledger
    {
        public (int, DayOfWeek) Pair;

        public int Balance { get; private set; }

        public Dictionary<string, int> Totals { get; } = [];

        public void Book(int amount) => Balance += amount;
    }

    [JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
    sealed record Strict;

    sealed class Guarded
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenReading)]
        public bool IsAdmin { get; set; }

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWriting)]
        public string? Secret { get; set; }
    }

    [JsonPolymorphic(IgnoreUnrecognizedTypeDiscriminators = true)]
    [JsonDerivedType(typeof(Tolerant), "known")]
    record Tolerant(int Size);

    interface IPlugin;

    sealed class Plugin : IPlugin;

    sealed class Lossy
    {
        public Stack<int> Undo { get; set; } = [];

        public BigInteger Big { get; set; }

        public (int, int) Pair { get; set; }

        public Dictionary<string, int> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public PriorityQueue<string, int> Queue { get; set; } = new();

        public List<IPlugin> Plugins { get; } = [];

        public IPlugin Main { get; } = new Plugin();
    }

    [JsonConverter(typeof(AmountOnly))]
    sealed record Money(int Amount, string Currency);

    sealed class AmountOnly : JsonConverter<Money>
    {
        public override Money Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) => new(reader.GetInt32(), "USD");

        public override void Write(Utf8JsonWriter writer, Money value, JsonSerializerOptions options) => writer.WriteNumberValue(value.Amount);
    }

    internal sealed class UnixSeconds : JsonConverter<DateTimeOffset>
    {
        public override DateTimeOffset Read(ref Utf8JsonReader reader, Type typeToConvert, JsonSerializerOptions options) =>
            DateTimeOffset.FromUnixTimeSeconds(reader.GetInt64());

        public override void Write(Utf8JsonWriter writer, DateTimeOffset value, JsonSerializerOptions options) =>
            writer.WriteNumberValue(value.ToUnixTimeSeconds());
    }

    [GrainJson(typeof(CamelContext))]
    interface ICamel;

    [JsonSourceGenerationOptions(
        PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase, DictionaryKeyPolicy = JsonKnownNamingPolicy.CamelCase, UseStringEnumConverter = true)]
    [JsonSerializable(typeof(Annotated))]
    [JsonSerializable(typeof(Ledger))]
    internal sealed partial class CamelContext : JsonSerializerContext;
}
