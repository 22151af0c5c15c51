using System.Collections.Immutable;
using System.Text.Json;
using System.Text.Json.Serialization;

namespace ActorCluster.Serialization.Tests;

/// <summary>Ordinary values have a plan, and a plan gives the results of the codecs.</summary>
public sealed class PlanTests
{
    static readonly DateTimeOffset Noon = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    /// <summary>Most of these changes leave a value that <c>Equals</c> cannot distinguish from the original.</summary>
    static readonly Dictionary<string, (Action<Customer> Apply, bool StaysPlain)> Changes = new()
    {
        ["scale"] = (customer => customer.Purchases[0] = customer.Purchases[0] with { Price = 1.50m }, true),
        ["offset"] = (customer => customer.Purchases[0] = customer.Purchases[0] with { At = Noon.ToOffset(TimeSpan.FromHours(1)) }, true),
        ["kind"] = (customer => customer.Seen = Noon.DateTime, true),
        ["sign"] = (customer => customer.Score = -0.0, true),
        ["byte"] = (customer => customer.Photo[0]++, true),
        ["nested"] = (customer => customer.Sites[DayOfWeek.Monday].City = "Bern", true),
        ["order"] = (customer => customer.Tags = new(["b", "a"], StringComparer.OrdinalIgnoreCase), true),
        ["key case"] = (customer => customer.Settings = new(StringComparer.OrdinalIgnoreCase) { ["THEME"] = "dark" }, true),
        ["null"] = (customer => customer.Billing = null, true),
        ["array"] = (customer => customer.Ranks = Enumerable.Range(3, 2).ToArray(), true),
        ["shared object"] = (customer => customer.Billing = customer.Home, false),
        ["shared list"] = (customer => customer.Returns = customer.Purchases, false),
        ["derived class"] = (customer => customer.Home = new Office(), true),
        ["derived record"] = (customer => customer.Purchases[0] = new Gift(), true),
        ["derived class with a getter"] = (customer => customer.Home = new Depot(), false),
        ["derived class with an ignored member"] = (customer => customer.Home = new Hideout(), false),
        ["other subclass"] = (customer => customer.Payment = new Voucher(), true),
        ["nested subclass"] = (customer => customer.Payment = new Split { Rest = new Split { Rest = new Card() } }, true),
        ["cycle of subclasses"] = (customer => customer.Payment = Split.Circular(), false),
        ["listed subclass"] = (customer => customer.Contact = new Phone("1"), true),
        ["listed base class"] = (customer => customer.Contact = new Contact(), true),
        ["comparer"] = (customer => customer.Settings = new(customer.Settings), false),
        ["collection expression"] = (customer => customer.Ranks = [.. customer.Ranks, 3], true),
        ["immutable list"] = (customer => customer.Ranks = customer.Ranks.ToImmutableList(), false),
        ["local time"] = (customer => customer.Seen = Noon.LocalDateTime, true),
        ["not a number"] = (customer => customer.Score = double.NaN, false),
    };

    public static TheoryData<string> ChangeNames => [.. Changes.Keys];

    [Theory]
    [MemberData(nameof(ChangeNames))]
    public void Every_change_of_a_copy_is_detected_and_stored(string name)
    {
        var before = Trip.States.Encode(typeof(Customer), new Customer());
        var (plan, original) = (before.Copy!.Value.Plan!, before.Copy.Value.Value);
        var customer = (Customer)plan.CopyRoot(original)!;
        Changes[name].Apply(customer);
        Assert.False(plan.SameRoot(customer, original, new()));
        AssertMatchesCodecs(before);

        var after = Trip.States.Encode(typeof(Customer), customer);
        Assert.NotEqual(before.Json, after.Json);
        Assert.Equal(Trip.Unplanned.Write(typeof(Customer), customer), after.Json);
        Assert.Equal(Changes[name].StaysPlain, after.Copy is not null);
        Assert.Equal(Changes[name].StaysPlain, Trip.States.Decode(typeof(Customer), after.Json).Plan is not null);
    }

    [Theory]
    [InlineData(typeof(Initialized), true)]
    [InlineData(typeof(Trimmed), true)]
    [InlineData(typeof(Validated), true)]
    [InlineData(typeof(SelfChecked), true)]
    [InlineData(typeof(Prefixed), false)]
    [InlineData(typeof(Flagged), true)]
    [InlineData(typeof(ShowsIgnored), false)]
    [InlineData(typeof(Linking), false)]
    [InlineData(typeof(WithIgnored), false)]
    [InlineData(typeof(Counting), false)]
    [InlineData(typeof(Recursive), false)]
    public void A_type_whose_code_affects_its_data_is_read_back(Type type, bool isPlain) =>
        Assert.Equal(isPlain, Trip.States.Encode(type, Activator.CreateInstance(type, "ann")).Copy is not null);

    [Fact]
    public void A_value_that_its_constructor_rejects_is_neither_stored_nor_read()
    {
        var list = new List<Positive> { new(1), new Positive(1) with { Number = 0 } };
        var rejection = Assert.Throws<NotSupportedException>(() => Trip.States.Write(list.GetType(), list));
        Assert.Contains("cannot be read back", rejection.Message, StringComparison.Ordinal);
        Assert.Throws<JsonException>(() => Trip.ReadState<Positive>("""{"Number":0}"""));
    }

    [Fact]
    public void A_copy_has_the_ignored_members_of_a_value_that_was_read()
    {
        var session = new Session { IsDirty = true, Cache = { "stale" }, Marks = [new("a") { IsSelected = true }], Cursor = new(1) { Hits = 2 } };
        var encoded = Trip.States.Encode(typeof(Session), session);
        var plan = encoded.Copy!.Value.Plan!;
        AssertMatchesCodecs(encoded);

        var copy = (Session)plan.CopyRoot(encoded.Copy.Value.Value)!;
        Assert.Equal((false, "initial", false, 0), (copy.IsDirty, Assert.Single(copy.Cache), copy.Marks[0].IsSelected, copy.Cursor.Hits));
        Assert.NotSame(copy.Cache, ((Session)plan.CopyRoot(encoded.Copy.Value.Value)!).Cache);
    }

    [Fact]
    public void A_computed_property_cannot_change_the_values_of_a_sorted_dictionary()
    {
        var counters = new SortedCounters();
        Trip.States.Write(typeof(SortedCounters), counters);
        Assert.Equal(0, counters.ById[1][0]);
    }

    [Fact]
    public void A_long_chain_of_subclasses_is_rejected_without_overflowing_the_stack()
    {
        var customer = new Customer();
        for (var i = 0; i < 200_000; i++) customer.Payment = new Split { Rest = customer.Payment };
        Assert.Throws<NotSupportedException>(() => Trip.States.Encode(typeof(Customer), customer));
    }

    [Theory]
    [InlineData(10)]
    [InlineData(64)]
    [InlineData(3_000)]
    public void An_object_that_occurs_twice_is_found_in_a_value_of_any_size(int count)
    {
        var addresses = Enumerable.Range(0, count).Select(_ => new Address()).ToList();
        AssertMatchesCodecs(Trip.States.Encode(addresses.GetType(), addresses));
        foreach (var repeated in (int[])[0, count / 2, count - 1])
            Assert.Null(Trip.States.Encode(addresses.GetType(), addresses.Append(addresses[repeated]).ToList()).Copy);
    }

    [Fact]
    public void Damaged_JSON_gives_the_result_or_the_error_of_the_codecs()
    {
        var random = new Random(1);
        var valid = Trip.States.Write(typeof(Customer), new Customer());
        for (var i = 0; i < 1_000; i++)
        {
            byte[] json = [.. valid];
            json[random.Next(json.Length)] = random.GetItems("aA09-.e ,:[]{}\"\\"u8, 1)[0];
            Assert.Equal(ResultOf(Trip.Unplanned, json), ResultOf(Trip.States, json));
        }
    }

    [Fact]
    public void A_copy_enumerates_later_additions_like_a_value_that_was_read()
    {
        var customer = new Customer { Settings = { ["last"] = "" } };
        customer.Settings.Remove("theme");
        customer.Tags.Remove("a");
        var copy = (Customer)Trip.States.Encode(typeof(Customer), customer).Copy!.Value.Value!;
        copy.Settings["new"] = "";
        copy.Tags.Add("new");
        Assert.Equal(["last", "new", "b", "new"], copy.Settings.Keys.Concat(copy.Tags));
    }

    internal static void AssertMatchesCodecs(Encoded encoded)
    {
        var expected = Trip.Unplanned.Encode(encoded.Type, encoded.Value);
        var readBack = GraphDump.Of(Trip.Unplanned.Verify(expected, expected.Json).Value);
        var copy = encoded.Copy!.Value.Value;
        var read = Trip.States.Decode(encoded.Type, encoded.Json);
        Assert.Equal(expected.Json, encoded.Json);
        Assert.Equal((readBack, readBack), (GraphDump.Of(copy), GraphDump.Of(read.Value)));
        Assert.True(read.Plan?.SameRoot(encoded.Value, read.Value, new()));
        Assert.True(expected.Findings.Seen.SetEquals(encoded.Findings.Seen));
        Assert.False(expected.Findings.Seen.Overlaps(Trip.Unplanned.Encode(encoded.Type, copy).Findings.Seen));
    }

    static string ResultOf(GraphSerializer serializer, byte[] json)
    {
        try
        {
            var read = serializer.Decode(typeof(Customer), json);
            return $"{GraphDump.Of(read.Value)} {read.Unknown is null}";
        }
        catch (JsonException e)
        {
            return e.Message;
        }
    }

    public sealed class Customer
    {
        public Address Home { get; set; } = new();

        public Address? Billing { get; set; } = new();

        public List<Purchase> Purchases { get; } = [new("tea", 1.5m, Noon)];

        public List<Purchase> Returns { get; set; } = [new("tea", 1.5m, Noon)];

        public decimal Total => Purchases.Sum(purchase => purchase.Price);

        public Dictionary<string, string> Settings { get; set; } = new(StringComparer.OrdinalIgnoreCase) { ["theme"] = "dark" };

        public Dictionary<DayOfWeek, Address> Sites { get; } = new() { [DayOfWeek.Monday] = new() };

        public HashSet<string> Tags { get; set; } = new(["a", "b"], StringComparer.OrdinalIgnoreCase);

        public IReadOnlyList<int> Ranks { get; set; } = [1, 2];

        [JsonConverter(typeof(JsonStringEnumConverter))]
        public DayOfWeek Delivery { get; set; }

        public DateTime? Seen { get; set; } = Noon.UtcDateTime;

        public decimal Credit { get; set; } = 0.00m;

        public double Score { get; set; }

        public byte[] Photo { get; } = [1];

        public Payment Payment { get; set; } = new Card();

        public Contact Contact { get; set; } = new Mail("a");
    }

    public abstract class Payment;

    public sealed class Card : Payment;

    public sealed class Voucher : Payment;

    public sealed class Split : Payment
    {
        public Payment? Rest { get; set; }

        public static Split Circular()
        {
            var split = new Split();
            split.Rest = split;
            return split;
        }
    }

    [JsonDerivedType(typeof(Mail), "mail")]
    [JsonDerivedType(typeof(Phone), 2)]
    public record Contact;

    public sealed record Mail(string To) : Contact;

    public sealed record Phone(string To) : Contact;

    public sealed class Depot : Address
    {
        public int Letters => City.Length;
    }

    public sealed class Hideout : Address
    {
        [JsonIgnore]
        public bool IsKnown { get; set; } = true;
    }

    public class Address
    {
        public string City { get; set; } = "Oslo";
    }

    public sealed class Office : Address;

    public record Purchase(string Item, decimal Price, DateTimeOffset At);

    public sealed record Gift() : Purchase("tea", 1.5m, Noon);

    public sealed record Initialized(string Name)
    {
        public List<int> Numbers { get; init; } = [];
    }

    public sealed record Trimmed(string Name)
    {
        public string Name { get; } = Name.Trim();
    }

    public sealed class Validated
    {
        public Validated(string name)
        {
            Name = name;
            ArgumentException.ThrowIfNullOrEmpty(name);
        }

        public string Name { get; }
    }

    public sealed class SelfChecked
    {
        public SelfChecked(string name)
        {
            Name = name;
            ArgumentException.ThrowIfNullOrEmpty(Name);
        }

        public string Name { get; }
    }

    public sealed record WithIgnored(string Name)
    {
        [JsonIgnore]
        public int Transient { get; set; } = 1;
    }

    public sealed record Prefixed(string Name)
    {
        public string Name { get; } = $"the {Name}";
    }

    public sealed record Positive(int Number)
    {
        public int Number { get; init; } = Number > 0 ? Number : throw new ArgumentOutOfRangeException(nameof(Number));
    }

    public sealed record Flagged(string Name)
    {
        [JsonIgnore]
        public bool IsSelected { get; set; }
    }

    public sealed record ShowsIgnored(string Name)
    {
        public List<Flagged> Marks { get; init; } = [];

        public int Selected => Marks.Count(mark => mark.IsSelected);
    }

    /// <summary>Its constructor restores an ignored member of another object.</summary>
    public sealed class Linking
    {
        public Linking(string name)
            : this(new Flagged(name))
        {
        }

        [JsonConstructor]
        public Linking(Flagged mark) => (Mark, mark.IsSelected) = (mark, true);

        public Flagged Mark { get; }
    }

    public record struct Cursor(int Position)
    {
        [JsonIgnore]
        public int Hits { get; set; }
    }

    public sealed class Session
    {
        [JsonIgnore]
        public bool IsDirty { get; set; }

        [JsonIgnore]
        public List<string> Cache { get; } = ["initial"];

        public List<Flagged> Marks { get; set; } = [];

        public Cursor Cursor { get; set; }
    }

    public sealed record Counting(string Name)
    {
        public int Count { get; set; }

        public int Next => ++Count;
    }

    public sealed class SortedCounters
    {
        public SortedDictionary<int, int[]> ById { get; } = new() { [1] = [0] };

        public int Next => ++ById[1][0];
    }

    public sealed record Recursive(string Name)
    {
        public List<Recursive> Children { get; } = [];
    }
}
