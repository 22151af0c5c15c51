using System.Collections.Immutable;
using System.Text;
using System.Text.Json;

namespace ActorCluster.Serialization.Tests;

/// <summary>Copying the JSON of an equal object gives the same bytes as writing it.</summary>
public sealed class WrittenObjectsTests
{
    /// <summary>Makes an object long enough to be recorded. The comparisons omit it.</summary>
    const string Padding = "................................";

    static readonly GraphSerializer Messages = GrainJsonAttribute.ReplySerializerOf(null);

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void Random_changes_give_the_json_of_the_codecs(int seed)
    {
        var random = new Random(seed);
        var shelf = new Shelf([], [], null, []);
        WrittenObjects? written = null;
        for (var step = 0; step < 400; step++)
        {
            shelf = Change(shelf, random);
            using var earlier = WrittenObjects.Use(written);
            var encoded = Trip.States.Encode(typeof(Shelf), shelf);
            Assert.Equal(JsonOf(Trip.Unplanned, shelf), Encoding.UTF8.GetString(encoded.Json));
            Assert.Equal(JsonOf(Trip.Unplanned, shelf.Items), JsonOf(Messages, shelf.Items));
            written = encoded.Copy?.Written;
        }
    }

    [Fact]
    public void The_next_state_and_a_reply_copy_the_objects_that_remain()
    {
        List<Item> items = [new(Padding + "a"), new(Padding + "b"), new(Padding + "c")];
        using var earlier = WrittenObjects.Use(Marked(items));
        items.RemoveAt(0);
        items.Insert(1, new Item(Padding + "d"));

        const string Expected = """[{"NAME":"B"},{"Name":"d"},{"NAME":"C"}]""";
        Assert.Equal(Expected, JsonOf(Trip.States, items));
        Assert.Equal(Expected, JsonOf(Messages, items));
    }

    [Fact]
    public void An_object_is_written_again_with_other_options_as_another_type_or_more_deeply()
    {
        var gift = new Gift();
        using var earlier = WrittenObjects.Use(Marked(gift));

        Assert.Equal("""{"NAME":"GIFT"}""", JsonOf(Messages, gift));
        Assert.Equal("""{"name":"gift"}""", JsonOf(new GraphSerializer(JsonSerializerOptions.Web, Purpose.Message), gift));
        Assert.Equal(JsonOf<Item>(Trip.Unplanned, gift), JsonOf<Item>(Trip.States, gift));
        Assert.Equal("""[{"Name":"gift"}]""", JsonOf<List<Gift>>(Messages, [gift]));
    }

    [Fact]
    public void Short_objects_and_computed_properties_are_not_recorded()
    {
        Assert.Null(Trip.States.Encode(typeof(Item), new Item("a")).Copy!.Value.Written);
        Assert.Null(Trip.States.Encode(typeof(Dated), new Dated(long.MaxValue)).Copy!.Value.Written);
    }

    [Fact]
    public void An_object_that_has_changed_in_place_is_written_again()
    {
        var label = new Label();
        using var earlier = WrittenObjects.Use(Marked(label));
        Assert.Equal("""{"VALUE":""}""", JsonOf(Messages, label));

        label.Value += "a";
        Assert.Equal("""{"Value":"a"}""", JsonOf(Messages, label));
    }

    [Fact]
    public void A_dictionary_of_scalars_is_copied_only_with_the_same_entries_in_the_same_order()
    {
        using var earlier = WrittenObjects.Use(Marked(Prices(("a", 1), ("b", 2))));

        Assert.Equal("""{"A":1,"B":2}""", JsonOf(Trip.States, Prices(("a", 1), ("b", 2))));
        Assert.Equal("""{"b":2,"a":1}""", JsonOf(Trip.States, Prices(("b", 2), ("a", 1))));
        Assert.Equal("""{"a":1,"b":2.0}""", JsonOf(Trip.States, Prices(("a", 1), ("b", 2.0m))));
        Assert.Equal("""{"a":1}""", JsonOf(Trip.States, Prices(("a", 1))));

        static Dictionary<string, decimal> Prices(params (string Name, decimal Price)[] entries) =>
            entries.ToDictionary(entry => Padding + entry.Name, entry => entry.Price);
    }

    static string JsonOf<T>(GraphSerializer serializer, T value) =>
        Encoding.UTF8.GetString(serializer.Write(typeof(T), value)).Replace(Padding, "", StringComparison.Ordinal);

    /// <summary>Returns the record of a value with its JSON in capitals, which shows what is copied.</summary>
    static WrittenObjects Marked<T>(T value)
    {
        var written = Trip.States.Encode(typeof(T), value).Copy!.Value.Written!;
        Ascii.ToUpperInPlace(written.Json, out _);
        return written;
    }

    static Shelf Change(Shelf shelf, Random random)
    {
        var items = shelf.Items;
        var repeats = items.Count > 0 && random.Next(3) == 0;
        var item = repeats ? items[random.Next(items.Count)] with { } : new Item(new string('é', random.Next(200)));
        var at = random.Next(items.Count + 1);
        return random.Next(12) switch
        {
            0 => shelf with { Items = items.RemoveRange(at, random.Next(items.Count - at + 1)) },
            1 => shelf with { Items = items.Reverse() },
            2 => shelf with { Featured = random.Next(2) == 0 ? null : new Holder<Item>(item) },
            3 => shelf with { ByPlace = new(shelf.ByPlace) { [random.Next(5)] = item } },
            4 => shelf with { Names = new(shelf.Names) { [random.Next(5)] = item.Name } },
            _ => shelf with { Items = items.Insert(at, item) },
        };
    }

    public record Item(string Name);

    public sealed record Gift() : Item(Padding + "gift");

    public sealed record Shelf(ImmutableList<Item> Items, Dictionary<int, Item> ByPlace, Holder<Item>? Featured, Dictionary<int, string> Names);

    public sealed record Dated(long Ticks)
    {
        public long Age => Environment.TickCount64 - Ticks;
    }

    public sealed class Label
    {
        public string Value { get; set; } = Padding;
    }
}
