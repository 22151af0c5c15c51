using System.Text.Json.Serialization;
using ActorCluster.Grains.Features.Indexes;
using ActorCluster.Grains.Hosting;
using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Indexes;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Type = System.Type;

namespace ActorCluster.Grains.Tests.Indexes;

/// <summary>Tests how kinds declare indexes, the values that turns compute, and what a partition does when the declarations change.</summary>
public sealed class IndexDeclarationTests
{
    static readonly GrainKinds Kinds = new GrainKinds().Add<OrderGrain>("order").Add<NameGrain>("name");

    static GrainIndexDefinition ByDay => Kinds.IndexesOf("order")[1];

    [Fact]
    public void Attributes_declare_single_compound_and_nested_indexes()
    {
        Assert.Equal(["Customer", "Day,Shipping.Due", "Weight"], Kinds.IndexesOf("order").Select(index => index.Name));
        var values = Kinds.IndexValuesOf("order", ByteString.CopyFromUtf8("""{"Day":2}"""), 0);
        byte[] expected = [.. IndexEncoding.Encode(GrainIndexType.Integer, DayOfWeek.Tuesday), .. IndexEncoding.Encode(GrainIndexType.Date, null)];
        Assert.Equal(expected, IndexValueList.Find(values, ByDay.Id).ToArray());
    }

    [Theory]
    [InlineData(typeof(Misspelled), "has no public property or field 'Costumer'")]
    [InlineData(typeof(OfCollection), "its type is List<")]
    [InlineData(typeof(OfIgnored), "'Scratch' is excluded from the stored state")]
    [InlineData(typeof(Twice), "declares the index 'Customer' twice")]
    [InlineData(typeof(WithoutProperties), "has 0 properties; expected 1 to 8")]
    [InlineData(typeof(Misplaced), "[Indexed] belongs on a member of Order")]
    [InlineData(typeof(Keeping<Holder<Address>>), "put [GrainIndex(\"Value.Value.City\")] on")]
    [InlineData(typeof(Keeping<Dictionary<string, Address[]>>), "is inside a collection")]
    public void An_invalid_declaration_fails_the_registration(Type grain, string expected)
    {
        var error = Assert.Throws<ArgumentException>(() => new GrainKinds().Add("order", () => (ReplicatedGrain)Activator.CreateInstance(grain)!));
        Assert.Contains(expected, error.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_state_can_contain_the_state_of_another_kind_and_itself()
    {
        var kinds = new GrainKinds().Add<Keeping<Order>>("archive").Add<Keeping<Holder<Tree>>>("forest").Add<TreeGrain>("tree");
        Assert.Equal((0, 1), (kinds.IndexesOf("archive").Count, kinds.IndexesOf("tree").Count));
    }

    [Fact]
    public void A_turn_whose_value_is_too_long_fails_with_the_index_and_the_limit()
    {
        var turns = new GrainTurns(new NameGrain(), "name", "a", new Epoch(1, 1, 1), StoredGrain.New);
        var longest = Run(IndexLimits.ValueBytes - 2);
        Assert.Equal(Kinds.IndexValuesOf("name", longest.NewState!, 0), turns.Command(longest).IndexValues);
        Assert.Contains("index 'Value' has 1025 bytes; at most 1024", Run(IndexLimits.ValueBytes - 1).Failure?.Message, StringComparison.Ordinal);

        TurnResult Run(int length) => turns.Run(turns.Read(new StringValue { Value = new string('x', length) }).Request!, default);
    }

    [Fact]
    public void An_index_is_dropped_only_when_all_nodes_are_known_and_those_with_the_kind_lack_it()
    {
        Assert.Equal(["Drop"], ChangesFor(isComplete: true, [[]]));
        Assert.Empty(ChangesFor(isComplete: false, [[]]));
        Assert.Empty(ChangesFor(isComplete: true, [[], [ByDay]]));
        Assert.Empty(ChangesFor(isComplete: true, []));
    }

    [Fact]
    public void A_new_state_version_replaces_the_index_with_one_of_the_migrated_states()
    {
        var options = new GrainKindOptions { StateVersion = 1, Migrate = (_, _) => ByteString.CopyFromUtf8("""{"Day":3}""") };
        var next = new GrainKinds().Add<OrderGrain>("order", options);
        Assert.Equal(["Define", "Drop"], ChangesFor(isComplete: true, [[ByDay], [next.IndexesOf("order")[1]]]));
        Assert.Equal(next.IndexValuesOf("order", options.Migrate(0, ByteString.Empty), 1), next.IndexValuesOf("order", ByteString.Empty, 0));
    }

    [Fact]
    public void A_renumbered_enum_rebuilds_the_index_and_an_extended_one_does_not()
    {
        var (extended, renumbered) = (ByDay.Clone(), ByDay.Clone());
        extended.Columns[0].Members.Add(new GrainIndexEnumMember { Name = "Holiday", Number = 7 });
        renumbered.Columns[0].Members[0].Number = 7;
        Assert.Equal(["Define"], ChangesFor(isComplete: true, [[extended]]));
        Assert.Equal(["Drop"], ChangesFor(isComplete: true, [[renumbered]]));
    }

    static IEnumerable<string> ChangesFor(bool isComplete, GrainIndexDefinition[][] versions) =>
        new IndexCatalog([.. versions.Select(indexes => new IndexDeclarations([], "order", indexes))], isComplete)
            .ChangesFor([new StoredGrainIndex { Definition = ByDay, Phase = GrainIndexPhase.Ready }])
            .Select(change => change.ActionCase.ToString());

    [GrainIndex(nameof(Day), "Shipping.Due")]
    public sealed class Order
    {
        [Indexed]
        public string? Customer { get; set; }

        public DayOfWeek Day { get; set; }

        public Shipping? Shipping { get; set; }

        public List<int> Parcels { get; init; } = [];

        [Indexed]
        public int Weight => Parcels.Sum();

        [JsonIgnore]
        public int Scratch { get; set; }
    }

    public sealed record Shipping(DateOnly Due);

    public sealed record Address([property: Indexed] string City);

    public sealed class Holder<T>
    {
        public T? Value { get; set; }
    }

    public sealed class Tree
    {
        [Indexed]
        public int Height { get; set; }

        public List<Tree> Children { get; init; } = [];
    }

    sealed class Keeping<T> : Grain<Holder<T>>;

    sealed class TreeGrain : Grain<Tree>;

    class OrderGrain : Grain<Order>;

    [GrainIndex(nameof(StringValue.Value))]
    sealed class NameGrain : ReplicatedGrain<StringValue>
    {
        public NameGrain() => On<StringValue>(name => State.MergeFrom(name));
    }

    [GrainIndex("Costumer")]
    sealed class Misspelled : OrderGrain;

    [GrainIndex(nameof(Order.Parcels))]
    sealed class OfCollection : OrderGrain;

    [GrainIndex(nameof(Order.Scratch))]
    sealed class OfIgnored : OrderGrain;

    [GrainIndex(nameof(Order.Customer))]
    sealed class Twice : OrderGrain;

    [GrainIndex]
    sealed class WithoutProperties : OrderGrain;

    sealed class Misplaced : OrderGrain
    {
        [Indexed]
        public int Size { get; set; }
    }
}
