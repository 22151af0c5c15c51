using System.ComponentModel;
using System.Text.Json.Serialization;
using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>The members of ordinary classes survive without attributes.</summary>
public class MemberTests
{
    [Fact]
    public void Get_only_members_private_setters_and_fields_survive()
    {
        var notes = new Notes { Field = 7 };
        notes.Lines.Remove("first");
        notes.Lines.Add("second");
        notes.Deposit(100);
        var copy = Survives(notes);
        Assert.Equal(["second"], copy.Lines);
        Assert.Equal((notes.Id, 100, 7), (copy.Id, copy.Balance, copy.Field));
    }

    [Fact]
    public void A_private_list_is_stored_under_the_name_of_its_view()
    {
        var basket = new Basket();
        basket.Add("tea");
        Assert.Equal("""{"Items":["tea"],"Count":1,"_additions":1}""", Json(basket));
        Survives(basket);
    }

    [Fact]
    public void A_view_that_the_constructor_created_stays_connected()
    {
        var shelf = Read<Shelf>("""{"Books":["old"]}""");
        shelf.Add("new");
        shelf = Copy(shelf);
        shelf.Add("newer");
        Assert.Equal(["old", "new", "newer"], shelf.Books);
        Assert.Equal(["new", "newer"], shelf.NewBooks);

        var rack = Copy(new Rack(["a"]));
        rack.Add("b");
        Assert.Equal(["a", "b"], rack.View);
    }

    [Fact]
    public void Tuples_structs_and_constructors_of_every_kind_survive()
    {
        Survives<(bool, Holder<int>?)>((true, new(3)));
        Survives(Tuple.Create(1, "a"));
        Survives((1, 2, 3, 4, 5, 6, 7, 8, "nine"));
        Survives(new KeyValuePair<string, (int, int)>("a", (1, 2)));
        Survives(new Point(1, 2));
        Survives<Point?>(new Point(1, 2));
        Survives(new Captured("ann", 4));
        Survives(Validated.Of("x@y"));
        Survives(new System.Numerics.Vector3(1, 2, 3));
        Survives(new System.Numerics.Complex(1, 2));
    }

    [Fact]
    public void A_constructor_does_not_transform_a_stored_value_again() =>
        Assert.Equal("order-7", ReadState<Prefixed>("""{"Id":"order-7"}""").Id);

    [Fact]
    public void Side_effects_of_setters_are_undone()
    {
        var observed = new Observed { Name = "a" };
        observed.Name = "b";
        observed.PropertyChanged += (_, _) => { };
        var copy = Copy(observed);
        Assert.Equal(("b", 2), (copy.Name, copy.Changes));
    }

    [Fact]
    public void Caches_and_locks_are_not_stored_but_lazily_created_storage_is()
    {
        var cached = new Cached { Prices = { 1, 2 } };
        cached.Tags.Add("kept");
        Assert.Equal(3, cached.Total);
        var copy = Copy(cached);
        copy.Prices.Add(4);
        Assert.Equal((7, "kept"), (copy.Total, Assert.Single(copy.Tags)));
        Assert.DoesNotContain("_total", Json(cached), StringComparison.Ordinal);
    }

    [Fact]
    public void A_computed_property_that_throws_is_omitted() => Assert.Equal("""{"Values":[]}""", Json(new Averaged([])));

    [Fact]
    public void A_default_value_is_written_if_the_initializer_would_replace_it() => Assert.Equal("""{"Five":0}""", Json(new Omitting { Five = 0 }));

    [Fact]
    public void A_protobuf_message_survives()
    {
        var message = new Struct { Fields = { ["a"] = Value.ForNumber(2), ["b"] = Value.ForList(Value.ForString("c")) } };
        Assert.Equal(message, Copy(new Holder<Struct>(message)).Value);
    }

    [Fact]
    public void A_protobuf_message_that_would_not_be_read_back_is_rejected()
    {
        var format = GrainFormat.Protobuf<Value>();
        var deep = Enumerable.Range(0, 60).Aggregate(Value.ForNull(), (inner, _) => Value.ForList(inner));
        Assert.Contains("nested too deeply", Assert.Throws<NotSupportedException>(() => format.Write(deep)).Message, StringComparison.Ordinal);
        Assert.Contains("Value.string_value", Assert.Throws<NotSupportedException>(
            () => format.Write(Value.ForString("\uD800"))).Message, StringComparison.Ordinal);
        Assert.Equal("\uFFFD", format.Read(format.Write(Value.ForString("\uFFFD"))).StringValue);
    }

    [Fact]
    public void A_span_property_does_not_prevent_serialization() => Survives(new Holder<List<Spanned>>([new([1, 2])]));

    [Fact]
    public void A_value_that_cannot_round_trip_is_rejected_with_its_path_and_a_fix()
    {
        Assert.Matches(@"^Holder<List<Action>>\.Value\[0\] cannot be serialized: .*\[JsonIgnore\]", Rejection(new Holder<List<Action>>([() => { }])));
        Assert.Matches(@"^Doubling\.Value does not survive serialization: .*setter", Rejection(new Doubling { Value = 1 }));
        Assert.Matches(@"^WithCallback\._callback does not survive .*\[JsonIgnore\]", Rejection(new WithCallback().Set(() => 1)));
        Assert.Matches(@"^Holder<String>\.Value .*unpaired surrogate at index 1", Rejection(new Holder<string>("a😀"[..2])));
        Assert.Matches("^Positive cannot be read back", Rejection(new Positive(1).Clear()));
    }

    sealed class Notes
    {
        public int Field;

        public List<string> Lines { get; } = ["first"];

        public Guid Id { get; } = Guid.NewGuid();

        public int Balance { get; private set; }

        public void Deposit(int amount) => Balance += amount;
    }

    sealed class Basket
    {
        readonly List<string> _items = [];
        int _additions;

        public IReadOnlyList<string> Items => _items.AsReadOnly();

        public int Count => _items.Count;

        public void Add(string item) => _items.Insert(_additions++, item);
    }

    sealed class Shelf
    {
        readonly List<string> _books = [];

        public Shelf() => (Books, NewBooks) = (_books.AsReadOnly(), _books.Where(book => book != "old"));

        public IReadOnlyList<string> Books { get; }

        public IEnumerable<string> NewBooks { get; }

        public void Add(string book) => _books.Add(book);
    }

    sealed class Rack
    {
        readonly List<string> _items;

        public Rack(List<string> items)
        {
            _items = [.. items];
            View = _items.AsReadOnly();
        }

        public IReadOnlyList<string> View { get; }

        public void Add(string item) => _items.Add(item);
    }

    readonly struct Point(int x, int y)
    {
        public int X { get; } = x;

        public int Y => y;

        public Point Negated => new(-X, -y);
    }

    sealed class Captured(string name, int secret)
    {
        public string Greeting => $"{name} {secret}";
    }

    sealed class Validated
    {
        Validated(string text) => Address = text.Trim();

        public string Address { get; }

        public static Validated Of(string text) => new(text);
    }

    sealed class Prefixed(string id)
    {
        public string Id { get; } = "order-" + id;
    }

    sealed class Observed : INotifyPropertyChanged
    {
        public event PropertyChangedEventHandler? PropertyChanged;

        public int Changes { get; private set; }

        public string? Name
        {
            get;
            set
            {
                field = value;
                Changes++;
                PropertyChanged?.Invoke(this, new(nameof(Name)));
            }
        }
    }

    sealed class Cached
    {
        readonly object _gate = new();
        int? _total;
        List<string>? _tags;

        public List<int> Prices { get; } = [];

        public int Total => _total ??= Prices.Sum();

        public List<string> Tags => _tags ??= [];

        public void Clear()
        {
            lock (_gate) Prices.Clear();
        }
    }

    sealed record Averaged(List<int> Values)
    {
        public double Average => Values.Average();
    }

    sealed class Spanned(int[] numbers)
    {
        public ReadOnlySpan<int> Numbers => numbers;
    }

    sealed class Omitting
    {
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Five { get; set; } = 5;

        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
        public int Zero { get; set; }
    }

    sealed class Doubling
    {
        public int Value { get; set => field = 2 * value; }
    }

    sealed class WithCallback
    {
        Func<int>? _callback;

        public int Call() => _callback!();

        public WithCallback Set(Func<int> callback)
        {
            _callback = callback;
            return this;
        }
    }

    sealed class Positive(int count)
    {
        public int Count { get; private set; } = count > 0 ? count : throw new ArgumentOutOfRangeException(nameof(count));

        public Positive Clear()
        {
            Count = 0;
            return this;
        }
    }
}
