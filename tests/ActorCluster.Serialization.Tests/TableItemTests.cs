using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Typed;
using ActorCluster.Tables.Values;
using Google.Protobuf;

namespace ActorCluster.Serialization.Tests;

/// <summary>Typed table items follow the rules of a state, although a table stores no nulls in members and no empty sets.</summary>
public class TableItemTests
{
    static readonly ItemMapper Mapper = ItemMapper.Default;

    [Fact]
    public void Nulls_and_empty_sets_survive()
    {
        var sparse = new Sparse([], []) { Note = null, Needed = null, ByName = { ["a"] = null, ["b"] = [] } };
        sparse.Defaults.Clear();
        var item = Mapper.ToItem(sparse);
        Assert.Equal(GraphDump.Of(sparse), GraphDump.Of(Mapper.ToObject<Sparse>(item)));
        Assert.All((string[])["tags", "tags~notes", "maybe", "note", "defaults"], name => Assert.Null(item.Find(name)));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_empty_set_keeps_its_comparer_and_class_although_the_initializer_is_empty_too(bool isSorted)
    {
        var tagged = new Tagged { Tags = isSorted ? new SortedSet<string>() : new HashSet<string>(StringComparer.OrdinalIgnoreCase) };
        Assert.Equal(GraphDump.Of(tagged), GraphDump.Of(Mapper.ToObject<Tagged>(Mapper.ToItem(tagged))));
    }

    [Fact]
    public void An_attribute_that_an_update_added_overrides_the_note_about_its_absence()
    {
        var item = Mapper.ToItem(new Sparse([], []) { Note = null, Needed = null });
        item.Set("note", AttributeValues.Text("set later"));
        Assert.Equal("set later", Mapper.ToObject<Sparse>(item).Note);
    }

    [Fact]
    public void Undeclared_attributes_keep_their_types_through_a_read_and_a_write()
    {
        var item = Mapper.ToItem(new Row("ann", 1));
        item.Set("colors", AttributeValues.TextSet(["red"]));
        item.Set("seal", AttributeValues.Bytes(ByteString.CopyFrom(1, 2)));
        item.Set("nothing", AttributeValues.Null());
        var changed = Mapper.ToItem(Mapper.ToObject<Row>(item) with { Count = 2 });
        item.Set("count", Mapper.ToValue(2));
        Assert.Equal(item, changed);
    }

    [Fact]
    public void A_member_that_cannot_be_stored_is_named() => Assert.Contains(
        "Holder<Object>.value", Assert.Throws<ArgumentException>(() => Mapper.ToItem(new Holder<object>(new Row("ann", 1))))
            .Message, StringComparison.Ordinal);

    [Fact]
    public void A_dictionary_is_a_plain_map_of_attributes()
    {
        Item item = Mapper.ToItem(new Dictionary<string, object?> { ["id"] = 1, ["row"] = new Row("ann", 1), ["gone"] = null });
        Assert.Equal(["id", "row"], item.Names);
    }

    sealed record Row(string Name, int Count);

    sealed record Tagged
    {
        public ISet<string> Tags { get; init; } = new HashSet<string>();
    }

    sealed record Sparse(HashSet<string> Tags, HashSet<int>? Maybe)
    {
        public string? Note { get; init; } = "initial";

        public required string? Needed { get; init; }

        public HashSet<string> Defaults { get; } = ["initial"];

        public Dictionary<string, HashSet<int>?> ByName { get; } = [];
    }
}
