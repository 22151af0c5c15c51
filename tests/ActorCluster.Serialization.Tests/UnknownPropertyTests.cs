using System.Text.Json.Serialization;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A version of a class preserves the properties that another version stored. Every property named "x" is unknown here.</summary>
public class UnknownPropertyTests
{
    const string Lines = """[{"Sku":"a","Count":1,"x":1},{"Sku":"b","Count":1,"x":2},{"Sku":"c","Count":1}]""";

    [Fact]
    public void Unknown_properties_are_preserved_at_every_depth()
    {
        const string stored = """{"Number":1,"Main":{"Sku":"a","Count":1,"x":[1]},"BySku":{"b":{"Sku":"b","Count":1,"x":{"y":null}}},"x":"root"}""";
        Assert.Equal(stored, Change<Order>(stored, order => order));
        Assert.Equal(
            stored.Replace("\"Count\":1", "\"Count\":2", StringComparison.Ordinal),
            Change<Order>(stored, order => order with { Main = order.Main! with { Count = 2 }, BySku = Doubled(order.BySku!) }));

        static Dictionary<string, Line> Doubled(Dictionary<string, Line> lines) => new() { ["b"] = lines["b"] with { Count = 2 } };
    }

    [Fact]
    public void Unknown_properties_follow_elements_that_move_or_are_copied()
    {
        Assert.Equal("""[{"Sku":"c","Count":1},{"Sku":"b","Count":1,"x":2}]""", Change<List<Line>>(Lines, lines => [lines[2], lines[1]]));
        Assert.Equal(
            """[{"Sku":"b","Count":5,"x":2},{"Sku":"a","Count":5,"x":1}]""",
            Change<List<Line>>(Lines, lines => [lines[1] with { Count = 5 }, lines[0] with { Count = 5 }]));
    }

    [Fact]
    public void A_new_element_does_not_inherit_unknown_properties_from_a_removed_one() => Assert.Equal(
        """[{"Sku":"b","Count":1,"x":2},{"Sku":"c","Count":1},{"Sku":"d","Count":1}]""",
        Change<List<Line>>(Lines, lines => [lines[1], lines[2], new("d", 1)]));

    [Fact]
    public void An_equal_quantity_does_not_identify_an_element() => Assert.Equal(
        """[{"Quantity":2,"Sku":"pen","x":2},{"Quantity":1,"Sku":"knife"}]""",
        Change<List<Row>>("""[{"Quantity":1,"Sku":"book","x":1},{"Quantity":2,"Sku":"pen","x":2}]""", rows => [rows[1], new(1, "knife")]));

    [Fact]
    public void A_field_keeps_its_value_when_its_getter_is_added_or_hidden()
    {
        var exposed = Change<Exposed>("""{"_points":3}""", state => state.Add());
        var hidden = Change<Hidden>(exposed, state => state.Add());
        Assert.Equal(("""{"Points":4}""", """{"_points":5}"""), (exposed, hidden));
        Assert.Equal("""{"_points":2,"Points":7}""", Change<Hidden>("""{"Points":7,"_points":1}""", state => state.Add()));
    }

    [Fact]
    public void Structs_of_numbers_keep_their_properties_while_they_are_unchanged()
    {
        const string stored = """[{"Hits":1,"Id":7,"x":7},{"Hits":2,"Id":8,"x":8}]""";
        Assert.Equal("""[{"Hits":2,"Id":8,"x":8}]""", Change<List<Counter>>(stored, counters => [counters[1]]));
        Assert.Throws<NotSupportedException>(() =>
            Change<List<Counter>>(stored, counters => [.. counters.Select(counter => counter with { Hits = counter.Hits + 1 })]));
    }

    [Fact]
    public void An_object_that_moves_keeps_its_unknown_properties() => Assert.Equal(
        """{"Number":0,"Main":{"Sku":"new","Count":2},"BySku":{"old":{"Sku":"a","Count":1,"x":1}}}""",
        Change<Order>("""{"Main":{"Sku":"a","Count":1,"x":1}}""", order => new(0, new("new", 2), new() { ["old"] = order.Main! })));

    [Fact]
    public void The_notes_of_an_unknown_member_are_preserved_with_it()
    {
        const string stored = """{"Value":1,"x":{},"x~notes":{"":{"comparer":"OrdinalIgnoreCase"}}}""";
        Assert.Equal(stored, Change<Holder<int>>(stored, holder => holder with { }));
    }

    [Fact]
    public void Computed_and_ignored_properties_are_not_preserved() => Assert.Equal(
        """{"Count":2,"Doubled":4}""", Change<Retired>("""{"Count":1,"Doubled":2,"Old":"gone"}""", state => state with { Count = 2 }));

    [Fact]
    public void A_message_does_not_carry_unknown_properties_into_a_state() =>
        Assert.Equal("""{"Sku":"a","Count":1}""", Json(Read<Line>("""{"Sku":"a","Count":1,"x":1}""")));

    sealed record Line(string Sku, int Count);

    sealed record Row(int Quantity, string Sku);

    sealed class Hidden
    {
        int _points;

        public Hidden Add()
        {
            _points++;
            return this;
        }
    }

    sealed class Exposed
    {
        int _points;

        public int Points => _points;

        public Exposed Add()
        {
            _points++;
            return this;
        }
    }

    sealed record Order(int Number, Line? Main, Dictionary<string, Line>? BySku);

    record struct Counter(int Hits, int Id);

    sealed record Retired(int Count)
    {
        public int Doubled => 2 * Count;

        [JsonIgnore]
        public string? Old => null;
    }
}
