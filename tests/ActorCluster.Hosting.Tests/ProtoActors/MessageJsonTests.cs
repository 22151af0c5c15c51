using System.Numerics;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Proto;
using Proto.Remote;
using JsonSerializer = System.Text.Json.JsonSerializer;

namespace ActorCluster.Hosting.Tests.ProtoActors;

public sealed class MessageJsonTests
{
    static readonly JsonSerializerOptions Options = MessageJson.From(null);
    static readonly JsonSerializerOptions PublicMembers = new() { IncludeFields = true };

    [Fact]
    public async Task A_message_keeps_its_fields_and_read_only_properties_on_the_wire()
    {
        await using var hosts = new Hosts(1, services => services.AddProtoActors(proto => proto.AddMessages(typeof(Order))));
        await hosts.StartAsync();
        var serialization = hosts.Running[0].System.Serialization();

        var (bytes, type, serializer) = serialization.Serialize(new Order(7));
        var copy = (Order)serialization.Deserialize(type, bytes, serializer);

        Assert.Equal((7, 7, 7, 7, 14), (copy.Field, copy.ReadOnlyField, copy.PrivateSetter, Assert.Single(copy.Items), copy.Computed));
    }

    [Fact]
    public void Private_fields_arrive()
    {
        var basket = new Basket();
        basket.Add("Book", 12);
        var copy = Copy(basket);
        Assert.Equal((12, 12, 1, "Book", "***", "Book"), (copy.Total, copy.PriceOf("BOOK"), copy.Changes, copy.Last, copy.Masked, copy.Unmasked));

        var counter = default(Counter);
        counter.Increment();
        Assert.Equal(1, Copy<Counter?>(counter)!.Value.Count);
    }

    [Fact]
    public void A_reader_that_knows_only_public_members_finds_them_under_their_names()
    {
        var basket = new Basket();
        basket.Add("Book", 12);
        var json = JsonSerializer.SerializeToElement(basket, Options);
        Assert.All(
            JsonSerializer.SerializeToElement(basket, PublicMembers).EnumerateObject(),
            known => Assert.True(JsonElement.DeepEquals(known.Value, json.GetProperty(known.Name)), known.Name));

        var sent = new Holder<(PID, Pet)>((new PID("host:1", "a") { RequestId = 3 }, new Cat("Tom", 9)));
        Assert.Equal(JsonSerializer.Serialize(sent, PublicMembers), JsonSerializer.Serialize(sent, Options));
    }

    [Fact]
    public void Protobuf_messages_arrive_inside_a_record()
    {
        AssertArrives(new PID("host:1", "a") { RequestId = 3 });
        AssertArrives(Struct.Parser.ParseJson("""{"text":"a","list":[1,false,null,{"b":""}]}"""));
        AssertArrives(Any.Pack(new FieldMask { Paths = { "a", "b" } }));
        AssertArrives(new FieldDescriptorProto { Number = 0 });
        AssertArrives(ByteString.CopyFrom(1, 2));
    }

    [Fact]
    public void Ordinary_values_arrive()
    {
        AssertArrives<Pet>(new Cat("Tom", 9));
        AssertArrives(new Animal("Rex"));
        AssertArrives<IReadOnlyList<int>>([1, 2]);
        AssertArrives<IEnumerable<int>>(Enumerable.Range(0, 3).Where(number => number > 0));
        AssertArrives(Yielded());
        AssertArrives<IEnumerable<string>>(new FieldMask { Paths = { "a" } }.Paths);
        AssertArrives<List<int>>(new Numbers { 1 });
        AssertArrives(KeyValuePair.Create("a", Tuple.Create(1, new Uri("http://localhost/"), (DateOnly?)DateOnly.MaxValue)));
        AssertArrives<object?>(null);
        Assert.Equal("[1]", Copy<object>(JsonElement.Parse("[1]")).ToString());

        var copy = Copy(new Kennel([new Dog("Rex", 4)]));
        Assert.Equal((new Dog("Rex", 4), "Rex", 1), (copy.First, copy.Key, copy.Size));

        static IEnumerable<int> Yielded()
        {
            yield return 1;
        }
    }

    [Fact]
    public void A_derived_value_that_its_base_does_not_name_is_rejected()
    {
        var dog = new Dog("Rex", 4);
        AssertRejected<Animal>(dog, "$.Value", """[JsonDerivedType(typeof(Dog), "Dog")]""");
        AssertRejected<IAnimal>(dog, "$.Value", "[JsonDerivedType(");
        AssertRejected<List<Animal>>([new Animal("Rex"), dog], "$.Value", "[JsonDerivedType(");
        AssertRejected(new Dictionary<string, Animal> { ["a"] = dog }, "$.Value", "[JsonDerivedType(");
        AssertRejected<Pet>(new Bird("Tweety", 2), "$.Value", """[JsonDerivedType(typeof(Bird), "Bird")]""");
        AssertRejected(Hidden<Animal>.Of(dog), "_content", "[JsonDerivedType(");
    }

    [Fact]
    public void A_value_that_is_declared_as_object_is_rejected()
    {
        AssertRejected<object>(12, "$.Value", "Declare it as its own type");
        AssertRejected<object[]>(["a"], "$.Value", "Declare it as its own type");
        AssertRejected(new Dictionary<string, object> { ["a"] = 1 }, "$.Value", "Declare it as its own type");
        AssertRejected(Hidden<object>.Of(12), "_content", "Declare it as its own type");
    }

    [Fact]
    public void Other_values_that_would_change_are_rejected()
    {
        AssertRejected(new Page { Total = 12 }, "member Total", "items in a property");
        AssertRejected<IReadOnlyList<int>>(new Page { Total = 12 }, "member Total", "items in a property");
        AssertRejected<IEnumerable<int>>(new Batch(12, [1]), "member Total", "items in a property");
        AssertRejected(new Stack<int>([1, 2]), "$.Value", "Use a list");
        AssertRejected(new BigInteger(12), "$.Value", "[JsonConverter]");
        AssertRejected(new StringBuilder("a"), "$.Value", "[JsonConverter]");
        AssertRejected(Hidden<Func<int>>.Of(() => 12), "_content", "[JsonIgnore]");

        var cycle = new List<Link>();
        cycle.Add(new Link(cycle));
        AssertRejected(cycle, "_siblings", "[JsonIgnore]");
    }

    static T Copy<T>(T value) => JsonSerializer.Deserialize<Holder<T>>(JsonSerializer.Serialize(new Holder<T>(value), Options), Options)!.Value;

    static void AssertArrives<T>(T value) => Assert.Equal(value, Copy(value));

    static void AssertRejected<T>(T value, string member, string remedy)
    {
        var error = Assert.ThrowsAny<Exception>(() => JsonSerializer.Serialize(new Holder<T>(value), Options));
        Assert.All([member, remedy], part => Assert.Contains(part, error.Message, StringComparison.Ordinal));
    }

    interface IAnimal;

    sealed record Holder<T>(T Value);

    record Animal(string Name) : IAnimal;

    sealed record Dog(string Name, int Legs) : Animal(Name);

    [JsonDerivedType(typeof(Cat), "cat"), JsonDerivedType(typeof(Bird))]
    record Pet(string Name);

    sealed record Cat(string Name, int Lives) : Pet(Name);

    sealed record Bird(string Name, int Wings) : Pet(Name);

    sealed class Numbers : List<int>;

    sealed class Page : List<int>
    {
        public int Total { get; set; }
    }

    sealed class Batch(int total, int[] items) : IEnumerable<int>
    {
        public int Total { get; } = total;

        public IEnumerator<int> GetEnumerator() => items.AsEnumerable().GetEnumerator();

        System.Collections.IEnumerator System.Collections.IEnumerable.GetEnumerator() => GetEnumerator();
    }

    sealed class Link(List<Link> siblings)
    {
        readonly List<Link> _siblings = siblings;

        public int Count => _siblings.Count;
    }

    sealed class Hidden<T>
    {
        T? _content;

        public bool IsEmpty => _content is null;

        public static Hidden<T> Of(T content) => new() { _content = content };
    }

    struct Counter
    {
        int _increments;

        public readonly int Count => _increments;

        public void Increment() => _increments++;
    }

    /// <summary>Its constructor and its getters restore everything that JSON cannot carry.</summary>
    sealed class Kennel(IReadOnlyList<Dog> dogs)
    {
        readonly Lazy<int> _lazySize = new(() => dogs.Count);

        public IReadOnlyList<Dog> Dogs { get; } = dogs;

        public Animal First => Dogs[0];

        public object Key => Dogs[0].Name;

        public int? Size => _lazySize.Value;
    }

    class Tracked
    {
        public int Changes => Revision;

        protected int Revision { get; set; }
    }

    sealed class Basket : Tracked
    {
        readonly object _gate = new();
        readonly Dictionary<string, int> _prices = new(StringComparer.OrdinalIgnoreCase);
        readonly List<string> _names = [];
        string _masked = "";
        int _total;

        public int Total => _total;

        public IReadOnlyList<string> Names => _names;

        public string? Last => _names.LastOrDefault();

        public string Masked { get => "***"; set => _masked = value; }

        internal string Unmasked => _masked;

        public int PriceOf(string name) => _prices[name];

        public void Add(string name, int price)
        {
            lock (_gate) (_prices[name], _total, _masked) = (price, _total + price, name);
            _names.Add(name);
            Revision++;
        }
    }

    public sealed class Order
    {
        public readonly int ReadOnlyField;
        public int Field;

        public Order()
        {
        }

        public Order(int value) => (Field, ReadOnlyField, PrivateSetter, Items) = (value, value, value, [value]);

        public int PrivateSetter { get; private set; }

        public List<int> Items { get; } = [];

        public int Computed => 2 * Field;
    }
}
