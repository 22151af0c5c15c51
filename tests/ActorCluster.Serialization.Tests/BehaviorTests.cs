using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>Lazily created values, event handlers and collection classes survive from turn to turn, or are rejected.</summary>
public class BehaviorTests
{
    [Fact]
    public void A_changed_value_in_a_field_that_is_filled_on_first_use_is_rejected()
    {
        Assert.Matches(@"^Lazily\._wallet .*\[JsonInclude\]", Rejected<Lazily>(state => state.Wallet.Sum++));
        Assert.Matches(@"^Lazily\._mine .*\[JsonInclude\]", Rejected<Lazily>(state => state.Mine.Add(1)));
        Assert.Matches(@"^Lazily\._later .*ordinary field", Rejected<Lazily>(state => state.Later().Add(1)));
    }

    [Fact]
    public void A_field_that_other_code_assigns_is_stored_although_its_getter_can_fill_it()
    {
        Assert.Equal("Robert", Turns<Lazily>(1, (state, _) => state.Rename("Robert")).Display);
        Assert.Equal("2", Turns<Lazily>(2, (state, turn) => state.Name = $"{turn}").Display);
    }

    [Fact]
    public void A_cache_that_is_never_invalidated_is_computed_again_in_the_next_turn()
    {
        var state = Turns<Lazily>(3, (one, turn) =>
        {
            one.Prices.Add(one.Mine.Count + one.Later().Count + one.Wallet.Sum);
            _ = one.Total;
            one.Prices.Add(turn);
        });
        Assert.Equal((12, 6), (state.Total, state.Mine.Count));
    }

    [Fact]
    public void An_included_field_is_filled_by_its_first_use_and_not_by_the_serializer()
    {
        var state = Turns<Included>(3, (one, turn) =>
        {
            one.Price = 10 * turn;
            if (turn > 1) one.Wallet.Sum += one.FirstPrice;
        });
        Assert.Equal((20, 40), (state.FirstPrice, state.Wallet.Sum));
    }

    [Fact]
    public void Handlers_that_a_constructor_attaches_run_in_every_turn()
    {
        var state = Turns<Listening>(3, (one, turn) =>
        {
            one.Numbers.Add(turn);
            one.Door.Ring();
        });
        Assert.Equal((3, 3), (state.Changes, state.Rings));
    }

    [Fact]
    public void A_handler_that_would_not_be_attached_again_is_rejected() =>
        Assert.Matches(@"^Listening\.Others\[0\]\.Rang .*OnDeserialized", Rejected<Listening>(state => state.AddBell()));

    [Fact]
    public void The_collection_class_of_an_initializer_keeps_its_behavior()
    {
        Assert.Equal([2, 3], Turns<Recent>(3, (one, turn) => one.Latest.Add(turn)).Latest);
        Assert.Equal([1, 2, 3], Turns<Recent>(3, (one, turn) => (one.Latest = turn == 1 ? new Collection<int>() : one.Latest).Add(turn)).Latest);
    }

    [Fact]
    public void Another_collection_class_with_behavior_is_rejected() =>
        Assert.Matches(@"^Recent\.Other .*LastTwo", Rejected<Recent>(state => state.Other = new LastTwo()));

    static string Rejected<T>(Action<T> change) where T : new() =>
        Assert.Throws<NotSupportedException>(() => Turns<T>(1, (state, _) => change(state))).Message;

    /// <summary>Runs turns as a grain does: each one starts from the copy that verified the previous write.</summary>
    static T Turns<T>(int count, Action<T, int> change) where T : new()
    {
        var (state, stored) = (new T(), States.Write(typeof(T), new T()));
        for (var turn = 1; turn <= count; turn++)
        {
            change(state, turn);
            var encoded = States.Encode(typeof(T), state);
            state = (T)States.Verify(encoded, encoded.Json, () => States.Read(typeof(T), stored)).Value!;
            stored = encoded.Json;
        }

        return state;
    }

    sealed record Wallet(string Owner)
    {
        public int Sum { get; set; }
    }

    sealed class Lazily
    {
        readonly Lazy<List<int>> _later = new(() => []);
        Wallet? _wallet;
        List<int>? _mine;
        string? _display;
        int? _total;

        public string Name { get; set; } = "bob";

        public List<int> Prices { get; } = [];

        public Wallet Wallet => _wallet ??= new(Name);

        public string Display => _display ??= Name;

        public int Total => _total ??= Prices.Sum();

        internal List<int> Mine => _mine ??= [.. Prices];

        public List<int> Later() => _later.Value;

        public void Rename(string name) => _display = name;
    }

    sealed class Included
    {
        [JsonInclude]
        int? _first;

        [JsonInclude]
        Wallet? _wallet;

        public int Price { get; set; }

        public int FirstPrice => _first ??= Price;

        public Wallet Wallet => _wallet ??= new($"{Price}");
    }

    sealed class Bell
    {
        public event Action? Rang;

        public void Ring() => Rang?.Invoke();
    }

    sealed class Listening
    {
        public Listening()
        {
            Numbers.CollectionChanged += (_, _) => Changes++;
            Door.Rang += () => Rings++;
        }

        public ObservableCollection<int> Numbers { get; } = [];

        public Bell Door { get; } = new();

        public List<Bell> Others { get; } = [];

        public int Changes { get; set; }

        public int Rings { get; set; }

        public void AddBell()
        {
            Others.Add(new());
            Others[^1].Rang += () => Rings++;
        }
    }

    sealed class LastTwo : Collection<int>
    {
        protected override void InsertItem(int index, int item)
        {
            base.InsertItem(index, item);
            if (Count > 2) RemoveAt(0);
        }
    }

    sealed class Recent
    {
        public IList<int> Latest { get; set; } = new LastTwo();

        public IList<int> Other { get; set; } = [];
    }
}
