using System.Text;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>Stored states of every style of grain become JSON and back, or the error names what is wrong.</summary>
public sealed class StateCodecTests
{
    readonly GrainKinds _kinds = new GrainKinds().Add<OrderGrain>("order").Add<LedgerGrain>("ledger").Add<CartGrain>("cart");

    [Theory]
    [InlineData("order", """{"Total": "many"}""", "Total")]
    [InlineData("order", """{"Total": 1.5}""", "Total")]
    [InlineData("order", """{"Total": null}""", "Total")]
    [InlineData("order", """{"Total": 1, "Total": 2}""", "Total")]
    [InlineData("order", """{"Parts": [{"totl": 1}]}""", "totl")]
    [InlineData("cart", """{"Lines": [{"Sku": "a"}]}""", "Lines[0].Cents is missing")]
    [InlineData("order", "null", "null")]
    [InlineData("order", "[]", "Order")]
    [InlineData("counter", """{"valu": 1}""", "valu")]
    [InlineData("ledger", """{"value": "many"}""", "many")]
    public void An_invalid_state_is_rejected(string kind, string json, string text) =>
        Assert.Contains(text, Assert.Throws<InvalidDataException>(() => FromJson(kind, json)).Message, StringComparison.OrdinalIgnoreCase);

    [Fact]
    public void A_state_that_outgrows_the_limit_with_its_defaults_is_rejected() =>
        An_invalid_state_is_rejected("order", $"{{\"Parts\":[{string.Join(',', Enumerable.Repeat("{}", 50_000))}]}}", "1048576");

    [Fact]
    public void The_properties_of_another_version_survive_an_edit()
    {
        var stored = Stored(FromJson("order", "{\r\n\"Total\": 1, \"coupon\": \"x\"}\r\n", allowUnknown: true));
        var edited = FromJson("order", ToJson("order", stored).Replace('1', '2'), stored);
        Assert.Equal("""{"Total":2,"Parts":[],"coupon":"x"}""", edited.ToStringUtf8());
    }

    [Fact]
    public void A_number_that_the_stored_state_lacks_does_not_prevent_an_edit()
    {
        var stored = Stored(ByteString.CopyFromUtf8("""{"Lines":[{"Sku":"a"}]}"""));
        Assert.Equal("""{"Lines":[{"Sku":"b","Cents":0}]}""", FromJson("cart", """{"Lines":[{"Sku":"b"}]}""", stored).ToStringUtf8());
    }

    [Fact]
    public void Unknown_protobuf_fields_are_discarded_only_on_request()
    {
        var stored = Stored(ByteString.CopyFrom(8, 1, 16, 2));
        Assert.Throws<InvalidDataException>(() => FromJson("counter", ToJson("counter", stored), stored));
        Assert.Equal(ByteString.CopyFrom(8, 1), FromJson("counter", ToJson("counter", stored), stored, allowUnknown: true));
    }

    [Fact]
    public void Events_are_folded_and_their_positions_continue_after_a_replacement()
    {
        var added = new RaisedEvent { Type = CounterAdd.Descriptor.FullName, Event = new CounterAdd { Amount = 3 }.ToByteString() };
        var stored = Stored(new EventLog { Position = 10, Events = { added, added } }.ToByteString());
        Assert.Equal("""{ "value": "6" }""", ToJson("ledger", stored));
        Assert.Contains("events", Assert.Throws<InvalidDataException>(() => FromJson("ledger", "{}", stored)).Message);
        var log = EventLog.Parser.ParseFrom(FromJson("ledger", """{"value": 1}""", stored, allowUnknown: true));
        Assert.Equal(new EventLog { Position = 12, State = new CounterState { Value = 1 }.ToByteString() }, log);
    }

    [Fact]
    public void A_state_is_shown_after_its_migration_and_can_be_replaced_if_that_throws()
    {
        _kinds.Configure("order", new() { StateVersion = 1, Migrate = (_, old) => ByteString.CopyFromUtf8($"{{\"Total\":{old[1]}}}") });
        Assert.Equal("""{"Total":7}""", ToJson("order", Stored(ByteString.CopyFrom(8, 7))));
        Assert.Throws<InvalidDataException>(() => ToJson("order", Stored(ByteString.CopyFrom(8))));
        Assert.Equal("""{"Total":0,"Parts":[]}""", FromJson("order", "{}", Stored(ByteString.CopyFrom(8))).ToStringUtf8());
    }

    static StoredGrain Stored(ByteString state) => new(state, Epoch.None, 1);

    string ToJson(string kind, StoredGrain stored) => _kinds.StateCodecOf(kind)!.ToJson(stored).ToStringUtf8();

    ByteString FromJson(string kind, string json, StoredGrain? replaced = null, bool allowUnknown = false) =>
        _kinds.StateCodecOf(kind)!.FromJson(Encoding.UTF8.GetBytes(json), allowUnknown, replaced);

    sealed class Order
    {
        public int Total { get; set; }

        public List<Order> Parts { get; set; } = [];
    }

    sealed class OrderGrain : Grain<Order>;

    sealed record Line(string Sku, long Cents);

    sealed class Cart
    {
        public List<Line> Lines { get; set; } = [];
    }

    sealed class CartGrain : Grain<Cart>;

    sealed class LedgerGrain : EventSourcedGrain<CounterState>
    {
        public LedgerGrain() => Apply<CounterAdd>((state, add) => state.Value += add.Amount);
    }
}
