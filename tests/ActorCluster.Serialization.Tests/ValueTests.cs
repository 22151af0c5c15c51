using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>Collections, scalars, derived types and references survive, or are rejected.</summary>
public class ValueTests
{
    [Fact]
    public void An_immutable_dictionary_keeps_the_comparer_of_its_values()
    {
        var comparer = StringComparer.OrdinalIgnoreCase;
        Assert.Same(comparer, Copy(ImmutableDictionary.Create<int, string>(null, comparer).Add(1, "a")).ValueComparer);
        Assert.Same(comparer, Copy(ImmutableSortedDictionary.Create<int, string>(null, comparer).Add(1, "a")).ValueComparer);
    }

    [Fact]
    public void Stacks_and_queues_keep_their_order()
    {
        Assert.Equal(3, Survives(new Stack<int>([1, 2, 3])).Pop());
        Survives(new ConcurrentStack<int>([1, 2, 3]));
        Survives(ImmutableStack.Create(1, 2, 3));
        Survives(ImmutableQueue.Create(1, 2, 3));
        var reversed = new PriorityQueue<string, int>([("a", 1), ("b", 3), ("c", 3), ("d", 2)], new Descending());
        Assert.Equal(reversed.Peek(), Survives(reversed).Peek());
    }

    [Fact]
    public void A_comparer_survives_at_any_depth_and_at_the_root()
    {
        var map = new Dictionary<string, int>(StringComparer.OrdinalIgnoreCase) { ["a/b"] = 1 };
        Assert.Equal(1, Survives(map)["A/B"]);
        Survives(new Holder<Dictionary<string, List<Dictionary<string, int>>>>(new() { ["x/y"] = [[], map] }));
        Survives<IReadOnlyDictionary<string, int>>(new SortedDictionary<string, int>(map, StringComparer.Ordinal));
        Survives<ICollection<string>>(new HashSet<string>(["a"], StringComparer.InvariantCultureIgnoreCase));
        Survives(new Holder<ImmutableDictionary<string, int>>(map.ToImmutableDictionary(map.Comparer)));
        Assert.Equal(1, Copy(map.ToFrozenDictionary(map.Comparer))["A/B"]);
    }

    [Fact]
    public void A_JSON_node_that_ignores_case_still_does_so()
    {
        var bound = JsonSerializer.Deserialize<JsonObject>("""{"Lines":[{"Sku":"book"}]}""", JsonSerializerOptions.Web)!;
        var holder = new Holder<object>(bound["Lines"]!);

        Assert.Equal("book", (string?)Copy(bound)["lines"]?[0]?["sku"]);
        Assert.Equal("book", (string?)((JsonNode)ReadState<Holder<object>>(Change<Holder<object>>("{}", _ => holder)).Value)[0]?["sku"]);
        Assert.Null(Copy(JsonNode.Parse(bound.ToJsonString()))!["lines"]);
    }

    [Fact]
    public void The_comparer_of_an_initializer_needs_no_metadata()
    {
        var indexed = new Indexed { Names = { ["Ann"] = 1 }, ByLength = { "ccc", "a" } };
        Assert.Equal("""{"Names":{"Ann":1},"ByLength":["a","ccc"]}""", Json(indexed));
        Assert.Equal(1, Copy(indexed).Names["ANN"]);
        Assert.False(Copy(new Indexed { Names = new() { ["Ann"] = 1 } }).Names.ContainsKey("ANN"));
    }

    [Fact]
    public void A_comparer_that_cannot_be_recreated_is_rejected() => Assert.Matches(
        @"^Holder<SortedSet<Int32>>\.Value .*comparer.*initializer", Rejection(
            new Holder<SortedSet<int>>(new(Comparer<int>.Create((a, b) => b - a)))));

    [Fact]
    public void Keys_of_any_type_survive()
    {
        Survives(new Dictionary<(int, string), int> { [(1, "a")] = 2, [(3, "b")] = 4 });
        Survives(new Dictionary<Holder<int>, string> { [new(1)] = "a" });
        Survives(new Dictionary<DayOfWeek, DateOnly> { [DayOfWeek.Friday] = new(2026, 1, 2) });
        Survives(new Dictionary<DateTime, Guid> { [DateTime.UnixEpoch] = Guid.NewGuid() });
        Survives(new Dictionary<double, bool> { [double.NaN] = true, [0.1] = false });
    }

    [Fact]
    public void Unusual_scalars_and_arrays_survive()
    {
        Survives(new[] { double.NaN, double.PositiveInfinity, double.NegativeInfinity, double.Epsilon, -0.0 });
        Survives(
            (float.NaN, Half.PositiveInfinity, Int128.MaxValue, BigInteger.Pow(7, 99), new StringBuilder("text"), System.Net.IPAddress.Parse("::1")));
        Survives(new[] { DateTimeKind.Utc, DateTimeKind.Local, DateTimeKind.Unspecified }.Select(
            kind => new DateTime(2026, 1, 2, 3, 4, 5, kind)).ToArray());
        Survives(new[,] { { 1, 2, 3 }, { 4, 5, 6 } });
        Survives(new string[2, 0, 1]);
        Assert.True(Copy(new Holder<ImmutableArray<int>>(default)).Value.IsDefault);
    }

    [Fact]
    public void A_lazy_sequence_is_enumerated_once()
    {
        var next = 0;
        Assert.Equal([1, 2], Copy(Enumerable.Range(0, 2).Select(_ => ++next)));
    }

    [Fact]
    public void A_collection_class_survives_unless_it_has_members_of_its_own()
    {
        Assert.Equal([1], Copy(new Titled { 1 }));
        Assert.Matches(@"^Titled\.Title does not survive .*contains the collection", Rejection(new Titled { Title = "lost" }));
        Assert.Contains("members of its own", Rejection<List<int>>(new Titled()), StringComparison.Ordinal);
    }

    [Fact]
    public void Derived_types_survive()
    {
        Survives(new List<Shape> { new Circle(2), new Square(3) });
        Survives(new Holder<IHasArea>(new Circle(2)));
        Survives<Animal>(new Dog { Name = "Rex", Tricks = 3 });
        Survives<Result<int>>(new Success<int>(4));
    }

    [Fact]
    public void A_type_name_survives_a_namespace_move() =>
        Assert.Equal(new Circle(2), Read<Shape>("""{"Radius":2,"~type":"Old.Namespace.Circle"}"""));

    [Theory]
    [InlineData("System.Diagnostics.Process")]
    [InlineData("ActorCluster.Serialization.Tests.ValueTests.Dog")]
    [InlineData("Triangle")]
    public void A_name_that_is_not_a_derived_type_is_rejected(string name)
    {
        var error = Assert.Throws<InvalidDataException>(() => Read<Shape>($$"""{"~type":"{{name}}"}"""));
        Assert.Contains(name, error.Message, StringComparison.Ordinal);
        Assert.IsType<NotDeployedException>(error.GetBaseException());
    }

    [Fact]
    public void Object_members_restore_well_known_types_only()
    {
        Survives(new Dictionary<string, object?> { ["a"] = 1L, ["b"] = "text", ["c"] = new List<object> { 2.5m, Guid.Empty }, ["d"] = null });
        Assert.Matches(@"^Holder<Object>\.Value .*Circle.*SerializeToElement", Rejection(new Holder<object>(new Circle(1))));
        Assert.IsType<JsonElement>(Read<Holder<object>>("""{"Value":{"~type":"Circle"},"Value~notes":{"":{"type":"Circle"}}}""").Value);
        Assert.Equal("""{"Count":1}""", Json<object>(new { Count = 1 }));
    }

    [Fact]
    public void Shared_objects_and_collections_stay_shared()
    {
        var (dog, list) = (new Dog(), new List<int> { 1 });
        var copy = Survives((new List<Animal> { new Dog(), dog }, dog, list, list));
        Assert.Same(copy.Item2, copy.Item1[1]);
        Assert.NotSame(copy.Item2, copy.Item1[0]);
        Assert.Same(copy.Item3, copy.Item4);
    }

    [Fact]
    public void Occurrences_that_another_program_changed_separately_stay_separate()
    {
        var dogs = Read<List<Dog>>("""[{"~shared":1,"Tricks":1},{"~shared":1,"Tricks":2}]""");
        Assert.Equal([1, 2], dogs.Select(dog => dog.Tricks));
    }

    /// <summary>Each occurrence writes another <c>Alias</c>, because evaluating <c>Next</c> changes the copy that the alias returns.</summary>
    [Fact]
    public void Computed_properties_do_not_separate_the_occurrences_of_an_object()
    {
        var desk = new Desk(new Numbers());
        List<Desk> desks = [new(new Numbers())];
        var office = new Holder<Desk>(new(new Numbers()));
        object state = (desk, desk, desks, desks, office, office);
        var copy = ((Desk, Desk, List<Desk>, List<Desk>, Holder<Desk>, Holder<Desk>))States.Read(
            state.GetType(), States.Write(state.GetType(), state))!;

        Assert.Same(copy.Item1, copy.Item2);
        Assert.Same(copy.Item3, copy.Item4);
        Assert.Same(copy.Item5, copy.Item6);
        Assert.Equal(0, copy.Item1.Numbers.Last);
    }

    [Theory]
    [InlineData("""[{"Numbers":{"Last":1}}]""", true)]
    [InlineData("""[{"Numbers":{"Last":1,"Next":7},"Alias":{"Last":7}}]""", true)]
    [InlineData("""[{"Numbers":{"Last":2}}]""", false)]
    [InlineData("""[{"Numbers":{"Last":1}},{"Numbers":{"Last":1}}]""", false)]
    [InlineData("""[{"Numbers":{}}]""", false)]
    [InlineData("""[{"Numbers":{"Other":1}}]""", false)]
    [InlineData("[null]", false)]
    public void Occurrences_are_one_object_only_if_their_nested_data_is_equal(string second, bool isSame)
    {
        const string First = """[{"Numbers":{"Last":1}}]""";
        var holders = ReadState<List<Holder<List<Desk?>>>>($$"""[{"~shared":1,"Value":{{First}}},{"~shared":1,"Value":{{second}}}]""");
        Assert.Equal(isSame, ReferenceEquals(holders[0], holders[1]));
    }

    [Fact]
    public void An_instance_of_an_enumeration_class_stays_the_same_instance() => Assert.Same(Status.Paid, Copy(Status.Paid));

    [Fact]
    public void References_to_enclosing_objects_survive()
    {
        var root = new Node();
        root.Children.Add(new Node { Parent = root });
        root.Children[0].Children.Add(new Node { Parent = root });
        var copy = Survives(root);
        Assert.Same(copy, copy.Children[0].Children[0].Parent);
    }

    [Fact]
    public void Other_cycles_and_deep_chains_are_rejected()
    {
        var list = new List<object>();
        list.Add(list);
        Assert.Contains("refer to them by key", Rejection(list), StringComparison.Ordinal);
        var chain = Enumerable.Range(0, 100).Aggregate(new Node(), (parent, _) => new Node { Parent = parent });
        Assert.Matches(@"^Node\.Parent\.Parent.*more than 64 levels", Rejection(chain));
    }

    sealed class Descending : IComparer<int>
    {
        public int Compare(int x, int y) => y.CompareTo(x);
    }

    sealed class Indexed
    {
        public Dictionary<string, int> Names { get; set; } = new(StringComparer.OrdinalIgnoreCase);

        public SortedSet<string> ByLength { get; } = new(Comparer<string>.Create((a, b) => a.Length - b.Length));
    }

    sealed class Titled : List<int>
    {
        public string? Title { get; set; }
    }

    interface IHasArea;

    abstract record Shape : IHasArea;

    sealed record Circle(double Radius) : Shape;

    sealed record Square(double Side) : Shape;

    abstract record Result<T>;

    sealed record Success<T>(T Value) : Result<T>;

    class Animal
    {
        public string? Name { get; set; }
    }

    sealed class Dog : Animal
    {
        public int Tricks { get; set; }
    }

    sealed record Desk(Numbers Numbers)
    {
        public Numbers Alias => Numbers;
    }

    sealed class Numbers
    {
        public int Last { get; set; }

        public int Next => ++Last;
    }

    sealed class Status
    {
        public static readonly Status Paid = new("paid");

        Status(string name) => Name = name;

        public string Name { get; }
    }

    sealed class Node
    {
        public Node? Parent { get; set; }

        public List<Node> Children { get; } = [];
    }
}
