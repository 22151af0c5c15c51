using System.Text.Json.Serialization;
using System.Text.RegularExpressions;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>A field that is not stored because of its type must be restored by the code of its class, or the value is rejected.</summary>
public sealed class UnstoredFieldTests
{
    static readonly Dictionary<string, Action> Losses = new()
    {
        ["regex"] = () => Lost(new Slot<Regex>().Set(new("a+")), "_value"),
        ["regex in a list"] = () => Lost<List<Slot<Regex>>>([new Slot<Regex>().Set(new("a+"))], "_value"),
        ["other pattern"] = () => Lost(new Filter().Set(new("b+")), "_regex"),
        ["other options"] = () => Lost(new Filter().Set(new("a+", RegexOptions.IgnoreCase)), "_regex"),
        ["cleared regex"] = () => Lost(new Filter().Set(null), "_regex"),
        ["regex from a constructor"] = () => Lost(new Constructed("a+"), "_regex"),
        ["regex with a private setter"] = () => Lost(new Shown().Set("a+"), "Regex"),
        ["regex with a fallback"] = () => Lost(new Cached().Set(new("b+")), "_regex"),
        ["regex as a lock"] = () => Lost(new Disguised("b+"), "_gate"),
        ["lazy regex"] = () => Lost(new Deferred().Set("b+"), "_regex"),
        ["lazy identifier"] = () => Lost(new Numbered().Use(), "_id"),
        ["enum"] = () => Lost(new Slot<ThreadPriority>().Set(ThreadPriority.Highest), "_value"),
        ["token"] = () => Lost(new Slot<CancellationToken>().Set(new(canceled: true)), "_value"),
        ["signal"] = () => Lost(new Gate().Open(), "_opened"),
        ["cancellation"] = () => Lost(new Gate().Cancel(), "_stop"),
        ["lock"] = () => Lost(new Slot<Lock>().Set(new()), "_value"),
        ["seeded random"] = () => Lost(new Dice().Roll(), "_seeded"),
        ["captured value"] = () => Lost(new Limited().Set(20), "_allows"),
    };

    public static TheoryData<string> LossNames => [.. Losses.Keys];

    [Theory]
    [MemberData(nameof(LossNames))]
    public void A_value_that_the_next_turn_would_lack_is_rejected(string name) => Losses[name]();

    [Fact]
    public void Fields_that_are_created_again_are_accepted()
    {
        Stored(new Filter());
        Stored(new Slot<Regex>());
        Stored(new Gate());
        Stored(new Dice().RollFreely());
        Stored(new Limited());
        Assert.True(Stored(new Rule("a+")).Matches("aa"));
        Assert.False(Stored(new Account(1)).Gate().IsHeldByCurrentThread);
    }

    [Fact]
    public void Caches_are_accepted()
    {
        var (cached, deferred, used) = (new Cached { Pattern = "b+" }, new Deferred(), new FilledByMethod { Pattern = "b+" });
        Assert.True(cached.Matches("b") && deferred.Matches("a") && used.Matches("b"));
        Assert.True(Stored(cached).Matches("b") && Stored(deferred).Matches("a") && Stored(used).Matches("b"));
    }

    [Fact]
    public void A_lock_does_not_cost_a_type_its_plan() => Assert.NotNull(States.Encode(typeof(Locked), new Locked()).Copy);

    static T Stored<T>(T value) => (T)States.Read(typeof(T), States.Write(typeof(T), value))!;

    static void Lost<T>(T value, string field)
    {
        foreach (var message in new[] { Rejection(value), Assert.Throws<NotSupportedException>(() => Stored(value)).Message })
        {
            Assert.Contains(field, message, StringComparison.Ordinal);
            Assert.Contains("[JsonIgnore]", message, StringComparison.Ordinal);
        }
    }

    sealed class Slot<T>
    {
        T? _value;

        public Slot<T> Set(T value)
        {
            _value = value;
            return this;
        }

        public T? Get() => _value;
    }

    sealed class Filter
    {
        [JsonIgnore]
        Regex? _last;

        Regex? _regex = new("a+");

        public Filter Set(Regex? regex)
        {
            (_last, _regex) = (_regex, regex);
            return this;
        }

        public bool Matches(string text) => (_regex ?? _last)?.IsMatch(text) == true;
    }

    sealed class Constructed(string pattern)
    {
        readonly Regex _regex = new(pattern);

        public bool Matches(string text) => _regex.IsMatch(text);
    }

    sealed record Rule(string Pattern)
    {
        readonly Regex _regex = new(Pattern);

        public bool Matches(string text) => _regex.IsMatch(text);
    }

    sealed class Shown
    {
        public Regex? Regex { get; private set; }

        public Shown Set(string pattern)
        {
            Regex = new(pattern);
            return this;
        }
    }

    sealed class Cached
    {
        Regex? _regex;

        public string Pattern { get; set; } = "a+";

        Regex Regex => _regex ??= new(Pattern);

        public Cached Set(Regex regex)
        {
            _regex = regex;
            return this;
        }

        public bool Matches(string text) => Regex.IsMatch(text);
    }

    sealed class FilledByMethod
    {
        Regex? _regex;

        public string Pattern { get; set; } = "a+";

        public void Change(string pattern)
        {
            Pattern = pattern;
            _regex = null;
        }

        public bool Matches(string text) => (_regex ??= new(Pattern)).IsMatch(text);
    }

    sealed class Disguised(string? pattern)
    {
        readonly object _gate = new Regex(pattern ?? "a+");

        public override string? ToString() => _gate.ToString();
    }

    sealed class Deferred
    {
        Lazy<Regex> _regex = new(() => new("a+"));

        public Deferred Set(string pattern)
        {
            _regex = new(() => new(pattern));
            return this;
        }

        public bool Matches(string text) => _regex.Value.IsMatch(text);
    }

    sealed class Numbered
    {
        readonly Lazy<Guid> _id = new(Guid.NewGuid);

        public Numbered Use()
        {
            _ = _id.Value;
            return this;
        }
    }

    sealed class Gate : IDisposable
    {
        readonly ManualResetEventSlim _opened = new();
        readonly CancellationTokenSource _stop = new();

        public Gate Open()
        {
            _opened.Set();
            return this;
        }

        public Gate Cancel()
        {
            _stop.Cancel();
            return this;
        }

        public void Dispose()
        {
            _opened.Dispose();
            _stop.Dispose();
        }
    }

    sealed class Dice
    {
        readonly Random _seeded = new(42);
        readonly Random _free = new();

        public int Last { get; private set; }

        public Dice Roll() => RollWith(_seeded);

        public Dice RollFreely() => RollWith(_free);

        Dice RollWith(Random random)
        {
            Last = random.Next();
            return this;
        }
    }

    sealed class Limited
    {
        Func<int, bool> _allows = null!;

        public Limited() => Set(10);

        public Limited Set(int limit)
        {
            _allows = amount => amount <= limit;
            return this;
        }

        public bool Allows(int amount) => _allows(amount);
    }

    sealed class Locked
    {
        readonly Lock _gate = new();

        public int Count { get; set; }

        public Lock Gate() => _gate;
    }

    sealed record Account(int Number)
    {
        readonly Lock _gate = new();

        public Lock Gate() => _gate;
    }
}
