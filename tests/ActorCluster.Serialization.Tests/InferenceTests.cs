using System.Collections;
using System.Collections.Immutable;
using System.ComponentModel;
using System.Text;
using System.Text.Json.Serialization;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>The name, the accessors and the constructors of a member do not decide whether its value is stored.</summary>
public sealed class InferenceTests
{
    [Fact]
    public void A_field_behind_an_ignored_conversion_or_counter_is_stored()
    {
        var price = new Price { Cents = 500, Gross = 3, Net = 7 };
        _ = price.NextNumber;
        Survives(price);
    }

    [Fact]
    public void An_ignored_property_excludes_the_field_that_holds_its_value()
    {
        var user = new User { Password = "secret", Hint = "secret", Session = "secret", Token = "secret" };
        user.Scratch.Add("secret");
        user.Owner = user.Greeting;
        Assert.Equal("{}", Json(user));
    }

    [Fact]
    public void The_value_of_an_object_field_decides_whether_it_is_a_lock()
    {
        Assert.Equal("""{"_value":"a","_value~notes":{"":{"type":"String"}}}""", Json(Survives(new Union("a"))));
        Survives(new Union(5));
        Assert.Matches(@"^Union\._value .*Price cannot be restored", Rejection(new Union(new Price())));
        Assert.Equal("{}", Json(new Locked("name")));
    }

    [Fact]
    public void The_field_of_an_overridden_property_is_stored_once_it_has_changed()
    {
        var doubled = new Doubled();
        Assert.DoesNotContain("_Size", Json(doubled), StringComparison.Ordinal);
        doubled.Grow();
        Survives(doubled);
    }

    [Fact]
    public void A_private_field_of_a_collection_class_is_restored_or_rejected()
    {
        Survives(new Bag { 1, 2 });
        Assert.Matches(@"^Bag\._removed .*only the elements", Rejection(new Bag { 1, 2 }.Without(1)));
        Assert.Matches(@"^Tagged\._tags .*only the elements", Rejection(new Tagged().With("a")));
        Assert.Matches(@"^Tagged\._version .*only the elements", Rejection(new Tagged().Revised()));
    }

    [Fact]
    public void A_getter_does_not_change_the_value_that_is_written()
    {
        var tickets = new Tickets();
        var copy = Survives(tickets);
        Assert.Equal((1, 1), (tickets.Next, copy.Next));
        Assert.Equal(("a", "a"), (tickets.Winner, copy.Winner));
        Assert.Equal((true, true), (tickets.IsFirst, copy.IsFirst));
    }

    [Fact]
    public void The_getter_of_a_stored_property_does_not_change_the_value_either()
    {
        var watched = new Watched { Text = "a" };
        Assert.Equal((0, 0), (Survives(watched).Reads(), watched.Reads()));
        Assert.Matches(@"^Sequence\.Next does not survive", Rejection(new Sequence()));
    }

    [Fact]
    public void A_field_that_only_the_code_of_a_property_excludes_is_reported()
    {
        Assert.Collection(
            AmbiguousFields.Of(typeof(Ambiguous)),
            problem => Assert.StartsWith("Ambiguous._first is not stored, because First computes it", problem, StringComparison.Ordinal),
            problem => Assert.StartsWith("Ambiguous._pending is not stored, because it holds the value", problem, StringComparison.Ordinal));
        Assert.Empty(AmbiguousFields.Of(typeof(User)).Concat(AmbiguousFields.Of(typeof(Price))));
    }

    [Fact]
    public void The_probes_of_a_coverage_tool_change_nothing()
    {
        Assert.Equal("""{"Name":"a"}""", Json(new Instrumented()));
        Assert.Null(((ObjectCodec)States.Catalog.For(typeof(Instrumented))).Contract.GeneratedInitially);
    }

    [Fact]
    public void A_value_that_a_getter_creates_on_first_use_is_stored()
    {
        var named = new Named();
        var json = Json(named);
        Assert.Equal(named.Id, Read<Named>(json).Id);
        Assert.Contains($"/names/{named.Id}", json, StringComparison.Ordinal);
    }

    [Fact]
    public void A_copy_of_a_state_shares_no_object_that_reflection_can_change()
    {
        var original = new Holder<Address>(new Address("Oslo"));
        var copy = (Holder<Address>)States.Encode(original.GetType(), original).Copy!.Value.Value!;
        typeof(Address).GetProperty(nameof(Address.City))!.SetValue(original.Value, "Bern");
        Assert.Equal("Oslo", copy.Value.City);
    }

    [Fact]
    public void Records_that_were_equal_are_equal_after_they_are_read()
    {
        var order = new Order(["tea"], [1], [2], ["new"]);
        Assert.Single(Copy<Order[]>([order, order]).Distinct());
        Assert.Single(CopyState<Order[]>([order, order, order with { }]).Distinct());
    }

    [Fact]
    public void A_record_that_occurs_twice_stays_one_object_unless_it_is_a_constant_or_declared_immutable()
    {
        var address = new Address("Oslo");
        var copies = CopyState<Address[]>([address, address]);
        Assert.Same(copies[0], copies[1]);

        var money = new Money(1);
        Assert.NotNull(States.Encode(typeof(Address[]), new[] { Address.None, Address.None }).Copy);
        Assert.NotNull(States.Encode(typeof(Money[]), new[] { money, money }).Copy);
        Assert.DoesNotContain('~', Json(new[] { address, address }));
    }

    [Fact]
    public void Only_an_initializer_that_is_provably_constant_needs_no_storing()
    {
        var contract = ((ObjectCodec)States.Catalog.For(typeof(Initializers))).Contract;
        var generated = contract.Members.Where(member => member.IsGenerated).Select(member => member.Name);
        Assert.Equal(["Group", "Side", "Created", "Number", "Boot", "Machine", "Nested", "Dice", "Shuffled"], generated);
        Assert.Equal("Initializers.Group", States.Decode(typeof(Initializers), "{}"u8.ToArray()).Generated);
        Assert.Null(States.Decode(typeof(Initializers), States.Write(typeof(Initializers), new Initializers())).Generated);
        Assert.Equal("Drawn.Copy", States.Decode(typeof(Drawn), Encoding.UTF8.GetBytes("""{"Value":1}""")).Generated);
    }

    static T CopyState<T>(T value) => (T)States.Read(typeof(T), States.Write(typeof(T), value))!;

    sealed class Price
    {
        public long Cents;
        decimal _net;
        long _gross;
        int _last;

        [JsonIgnore]
        public decimal Dollars { get => Cents / 100m; set => Cents = (long)(value * 100); }

        [JsonIgnore]
        public long Gross { get => _gross / 2; set => _gross = value * 2; }

        [JsonIgnore]
        public decimal Net { get => _net; set => _net = value; }

        public decimal Tax => _net / 5;

        [JsonIgnore]
        public int NextNumber => ++_last;
    }

    sealed class User
    {
        string? _hint;
        string? _session;
        List<string>? _scratch;
        Func<string>? _greet;
        bool _isCompiled;
        WeakReference? _owner;

        [JsonIgnore]
        public object? Owner { get => _owner?.Target; set => _owner = new(value); }

        [JsonIgnore]
        public string? Password { get; set; }

        [JsonIgnore]
        public string? Token { get; set => field = value?.Trim(); }

        [JsonIgnore]
        public string? Hint { get => _hint; set => _hint = value; }

        [JsonIgnore]
        public string Session { get => _session ?? ""; set => _session = value; }

        [JsonIgnore]
        public List<string> Scratch => _scratch ??= [];

        [JsonIgnore]
        public string Greeting
        {
            get
            {
                if (!_isCompiled) (_greet, _isCompiled) = (() => "secret", true);
                return _greet!();
            }
        }
    }

    sealed class Union
    {
        readonly object _value;

        public Union(string text) => _value = text;

        public Union(int number) => _value = number;

        public Union(Price price) => _value = price;

        public override string? ToString() => _value.ToString();
    }

    sealed class Locked
    {
        readonly object _gate = new();
        readonly object _slots = new SemaphoreSlim(1);
        readonly object _self;

        public Locked(object name) => _self = this;

        public object[] Locks() => [_gate, _slots, _self];
    }

    class Sized
    {
        public virtual int Size { get; protected set; } = 1;
    }

    sealed class Doubled : Sized
    {
        public override int Size => base.Size * 2;

        public void Grow() => base.Size++;
    }

    sealed class Tagged : List<int>
    {
        readonly List<string> _tags = [];
        int _version;

        public Tagged With(string tag)
        {
            _tags.Add(tag);
            return this;
        }

        public Tagged Revised()
        {
            _version++;
            return this;
        }
    }

    sealed class Bag : ICollection<int>
    {
        readonly List<int> _items = [];
        readonly List<int> _removed = [];
        int _version;

        public int Count => _items.Count;

        public bool IsReadOnly => false;

        public Bag Without(int item)
        {
            if (Remove(item)) _removed.Add(item);
            return this;
        }

        public void Add(int item)
        {
            _items.Insert(0, item);
            _items.Sort();
            _version++;
        }

        public void Clear() => _items.Clear();

        public bool Contains(int item) => _items.Contains(item);

        public void CopyTo(int[] array, int arrayIndex) => _items.CopyTo(array, arrayIndex);

        public bool Remove(int item) => _items.Remove(item);

        public IEnumerator<int> GetEnumerator() => _items.GetEnumerator();

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
    }

    sealed class Tickets
    {
        readonly Queue<string> _waiting = new(["a"]);
        int _last;
        bool _wasAsked;

        public int Next => ++_last;

        public string? Winner => _waiting.Count > 0 ? _waiting.Dequeue() : null;

        public bool IsFirst => !_wasAsked && (_wasAsked = true);
    }

    sealed class Watched
    {
        string _text = "";
        int _reads;

        public string Text
        {
            get
            {
                _reads++;
                return _text;
            }

            set => _text = value;
        }

        public int Reads() => _reads;
    }

    sealed class Sequence
    {
        int _last;

        public int Next { get => ++_last; set => _last = value; }
    }

    sealed class Ambiguous
    {
        readonly List<string> _pending = [];
        int? _first;

        [JsonIgnore]
        int? _confirmed;

        public int Price { get; set; }

        public int First => _first ??= Price;

        public int Confirmed => _confirmed ??= Price;

        [JsonIgnore]
        public IReadOnlyList<string> Pending => _pending;

        public void Raise(string text) => _pending.Add(text);
    }

    /// <summary>Has the calls that coverlet inserts.</summary>
    sealed class Instrumented
    {
        static readonly int[] Hits = new int[3];
        static bool _wasHit;

        readonly string _name = "a";
        readonly string _secret = "secret";

        public Instrumented() => RecordHit(0);

        public string Name
        {
            get
            {
                RecordHit(1);
                return _name;
            }
        }

        [JsonIgnore]
        public string Secret
        {
            get
            {
                RecordHit(2);
                return _secret;
            }
        }

        static void RecordHit(int location) => _wasHit |= ++Hits[location] > 0;
    }

    sealed class Named
    {
        Guid? _id;

        public Guid Id => _id ??= Guid.NewGuid();

        public string Path => $"/names/{Id}";
    }

    sealed record Address(string City)
    {
        public static readonly Address None = new("");
    }

    [ImmutableObject(true)]
    sealed record Money(long Cents);

    sealed record Order(ImmutableList<string> Lines, ImmutableArray<int> Counts, byte[] Signature, IReadOnlyList<string> Tags);

    sealed class Drawn
    {
        public Drawn() => Copy = Value;

        public int Value { get; set; } = Random.Shared.Next(2);

        public int Copy { get; set; }
    }

    sealed class Initializers
    {
        static readonly Guid Process = Guid.NewGuid();
        static readonly string[] Defaults = ["a", "b"];
        static int _instances;

        readonly Lock _gate = new();
        readonly Random _random = new();

        public string Name { get; set; } = string.Empty;

        public decimal Limit { get; set; } = 10.5m;

        public TimeSpan Timeout { get; set; } = TimeSpan.FromMinutes(5);

        public DateTime Since { get; set; } = DateTime.MinValue;

        public Address Home { get; set; } = Address.None with { City = $"{Defaults.Length}" };

        public List<string> Tags { get; set; } = [.. Defaults, "c"];

        public int[] Squares { get; set; } = [.. Enumerable.Range(1, 3).Select(n => n * n)];

        public ImmutableList<int> Numbers { get; set; } = [1, 2, 3];

        public Dictionary<string, Price> Prices { get; } = new(StringComparer.Ordinal) { ["tea"] = new() { Dollars = 2 } };

        public int Group { get; set; } = Random.Shared.Next(2);

        public string Side { get; set; } = Random.Shared.Next(2) == 0 ? "left" : "right";

        public DateOnly Created { get; set; } = DateOnly.FromDateTime(DateTime.UtcNow);

        public int Number { get; set; } = ++_instances / 100;

        public Guid Boot { get; set; } = Process;

        public string Machine { get; set; } = Environment.MachineName;

        public Drawn Nested { get; set; } = new();

        public int[] Dice { get; set; } = [.. Enumerable.Range(1, 2).Select(_ => new Random().Next(6))];

        public string[] Shuffled { get; set; } = [.. Defaults.Shuffle()];

        public int Roll()
        {
            lock (_gate) return _random.Next(6);
        }
    }
}
