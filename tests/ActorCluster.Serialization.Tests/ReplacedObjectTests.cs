using System.Collections.Immutable;
using ActorCluster.Tables.Typed;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A new object inherits no unknown properties, and a value that may be new or a copy is rejected. "x" is unknown here.</summary>
public sealed class ReplacedObjectTests
{
    const string Old = """{"Number":"4111","Holder":"ann","x":true}""";
    const string New = """{"Number":"5555","Holder":"ann"}""";

    [Fact]
    public void A_new_instance_of_a_class_inherits_nothing()
    {
        static Card Replace(Card old) => new() { Number = "5555", Holder = old.Holder };

        Assert.Equal($$"""{"Value":{{New}}}""", Change<Holder<Card>>($$"""{"Value":{{Old}}}""", state => new(Replace(state.Value))));
        Assert.Equal($"[{New}]", Change<List<Card>>($"[{Old}]", cards => [Replace(cards[0])]));
        Assert.Equal($$"""{"a":{{New}}}""", Change<Dictionary<string, Card>>($$"""{"a":{{Old}}}""", cards => new() { ["a"] = Replace(cards["a"]) }));
        Assert.Equal($"[{Old},{New}]", Change<List<Card>>($"[{Old}]", cards => [cards[0], Replace(cards[0])]));
    }

    [Fact]
    public void A_new_state_keeps_its_own_properties_and_those_of_the_objects_that_it_reuses() => Assert.Equal(
        $$"""{"Card":{{Old}},"x":1}""", Change<Wallet>($$"""{"Card":{{Old}},"x":1}""", wallet => new() { Card = wallet.Card }));

    [Fact]
    public void A_record_that_may_be_new_or_a_copy_is_rejected()
    {
        IsInDoubt<Holder<Pass>>($$"""{"Value":{{Old}}}""", _ => new(new("5555", "bob")));
        IsInDoubt<Holder<Pass>>($$"""{"Value":{{Old}}}""", state => new(new(state.Value.Holder, "bob")));
        IsInDoubt<Dictionary<string, Pass>>($$"""{"a":{{Old}}}""", _ => new() { ["a"] = new("4111", "ann") });
        IsInDoubt<List<Pass>>($"[{Old},{Old}]", _ => [new("1", "a"), new("2", "b")]);
        IsInDoubt<Holder<Count>>("""{"Value":{"N":1,"x":false}}""", state => new(state.Value with { N = 2 }));
        IsInDoubt<Holder<Point?>>("""{"Value":{"X":1,"x":1}}""", _ => new(new(2)));
    }

    [Fact]
    public void A_value_that_may_be_the_copy_of_a_removed_one_is_rejected_wherever_it_is_stored()
    {
        IsInDoubt<Dictionary<string, Count>>("""{"a":{"N":1,"x":1}}""", counts => new() { ["b"] = counts["a"] with { N = 2 } });
        IsInDoubt<List<Count>>("""[{"N":1,"x":1},{"N":5,"x":5}]""", counts => [counts[0] with { N = 2 }]);
        IsInDoubt<List<List<Point>>>("""[[{"X":1,"x":1}],[]]""", lists =>
        {
            lists[1].Add(lists[0][0]);
            lists[0].Clear();
            return lists;
        });
    }

    [Fact]
    public void A_reference_that_any_instance_can_have_does_not_identify_a_copy()
    {
        IsInDoubt<Holder<Tagged>>("""{"Value":{"Name":"a","Tags":[],"Unit":"g","x":1}}""", _ => new(new("b", [])));
        IsInDoubt<Holder<Tagged>>("""{"Value":{"Name":"a","Tags":["t"],"x":1}}""", _ => new(new("b", ["u"])));
    }

    [Fact]
    public void Values_that_are_not_in_doubt_are_stored()
    {
        Assert.Equal("""[{"N":1,"x":1},{"N":2}]""", Change<List<Count>>("""[{"N":1,"x":1}]""", counts => [counts[0], new(2)]));
        Assert.Equal("""[{"X":1,"x":1},{"X":2}]""", Change<List<Point>>("""[{"X":1,"x":1}]""", points => [points[0], new(2)]));
        Assert.Equal("""{"Value":{"N":2,"x":null}}""", Change<Holder<Count>>("""{"Value":{"N":1,"x":null}}""", _ => new(new(2))));
        Assert.Equal("""{"Value":{"Cents":2}}""", Change<Holder<Money>>("""{"Value":{"Cents":1,"x":1}}""", _ => new(new(2))));
    }

    [Fact]
    public void An_object_that_its_owner_copies_keeps_its_properties_while_it_is_unchanged()
    {
        const string Stored = $$"""{"Card":{{Old}}}""";
        Assert.Equal(Stored, Change<Guarding>(Stored, state => state));
        IsInDoubt<Guarding>(Stored, _ => new() { Card = new() { Number = "5555" } });
    }

    [Fact]
    public void A_table_item_follows_the_same_rules()
    {
        var mapper = ItemMapper.Default;
        var item = mapper.ToItem(new Holder<Verified>(new("4111", "ann", true)));
        var card = mapper.ToObject<Wallet>(mapper.ToItem(new { Card = new Verified("4111", "ann", true) }));
        card.Card = new() { Number = "5555", Holder = card.Card!.Holder };
        Assert.False(mapper.ToObject<VerifiedWallet>(mapper.ToItem(card)).Card.IsVerified);

        var pass = mapper.ToObject<Holder<Pass>>(item);
        Assert.True(mapper.ToObject<Holder<Verified>>(mapper.ToItem(pass with { })).Value.IsVerified);

        var row = mapper.ToObject<Card>(mapper.ToItem(new Verified("4111", "ann", true)));
        Assert.Equal(["holder", "number"], mapper.ToItem(new Card { Number = row.Number }).Names.Order());
    }

    static void IsInDoubt<T>(string json, Func<T, T> change)
    {
        var error = Assert.Throws<NotSupportedException>(() => Change(json, change));
        Assert.IsType<NotDeployedException>(error.GetBaseException());
        Assert.Contains("'x'", error.Message, StringComparison.Ordinal);
    }

    sealed class Card
    {
        public string Number { get; set; } = "";

        public string Holder { get; set; } = "";
    }

    sealed class Wallet
    {
        public Card? Card { get; set; }
    }

    sealed class Guarding
    {
        public Card? Card { get; set => field = value is null ? null : new() { Number = value.Number, Holder = value.Holder }; }
    }

    sealed record Pass(string Number, string Holder);

    sealed record Verified(string Number, string Holder, bool IsVerified);

    sealed record VerifiedWallet(Verified Card);

    sealed record Tagged(string Name, ImmutableList<string> Tags)
    {
        public string Unit { get; init; } = "kg";
    }

    sealed record Count(int N);

    record struct Point(int X);

    readonly struct Money(int cents)
    {
        public int Cents { get; } = cents;
    }
}
