using Google.Protobuf.WellKnownTypes;
using static ActorCluster.Grains.Tests.Collections.CollectionRig;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Tests what a turn can do with durable collections, and that no change is lost without an error.</summary>
public sealed class CollectionTurnTests
{
    readonly CollectionRig _rig = new();

    public CollectionTurnTests() => _rig.Write(grain => grain.Products["a"] = new Product { Stock = 1 });

    [Fact]
    public void A_value_that_is_changed_in_place_is_saved()
    {
        _rig.Write(grain =>
        {
            var added = new Product();
            grain.Products.Add("b", added);
            added.Stock = 7;
            grain.Products["a"].Tags.Add("new");
            grain.Jobs.Enqueue(new StringValue { Value = "first" });
        });
        _rig.Write(grain => grain.Jobs.Peek().Value = "changed");
        _rig.Activate();
        _rig.Read(grain => Assert.Equal((7, "new", "changed"), (grain.Products["b"].Stock, grain.Products["a"].Tags[0], grain.Jobs.Peek().Value)));
    }

    [Fact]
    public void A_turn_that_only_reads_logs_nothing() =>
        Assert.False(_rig.Try(grain => Assert.Same(grain.Products["a"], grain.Products.Values.Single())).ChangesSomething);

    [Fact]
    public void A_read_only_turn_cannot_write()
    {
        Failed(_rig.BeginRead()(grain => grain.Products.Remove("a")), "read-only handler cannot change");
        Failed(_rig.BeginRead()(grain => grain.Products["a"].Stock++), "changed a value of collection 'products'");
        _rig.Read(grain => Assert.Equal(1, grain.Products["a"].Stock));
    }

    [Fact]
    public void Changing_a_value_from_an_earlier_turn_fails_unless_it_is_stored_again()
    {
        _rig.Write(grain => grain.Kept = grain.Products["a"].Tags);
        Failed(_rig.Try(grain => ((List<string>)grain.Kept!).Add("lost")), "ScriptGrain.Kept refers to a value of collection 'products'");
        _rig.Write(grain => grain.Kept = grain.Products["a"]);
        _rig.Write(grain =>
        {
            ((Product)grain.Kept!).Stock = 5;
            grain.Products["a"] = (Product)grain.Kept;
        });
        _rig.Read(grain => Assert.Equal(5, grain.Products["a"].Stock));
    }

    [Fact]
    public void A_collection_and_its_enumerator_can_be_used_in_later_turns_but_not_between_them()
    {
        DurableList<int> list = null!;
        IEnumerator<int> items = null!;
        _rig.Write(grain =>
        {
            (list = grain.Numbers).AddRange([1, 2]);
            Assert.True((items = list.GetEnumerator()).MoveNext());
        });
        Assert.Contains("outside of a turn", Assert.Throws<InvalidOperationException>(() => list.Add(3)).Message, StringComparison.Ordinal);
        _rig.Write(_ => Assert.Equal((true, 2), (items.MoveNext(), items.Current)));
        Failed(_rig.Try(_ => list.AddRange(list)), "modified while it was being enumerated");
        _rig.Write(_ => Assert.Equal([1, 2], list.ToArray()));
    }

    [Fact]
    public void An_older_version_keeps_the_properties_that_it_does_not_know()
    {
        _rig.Write(grain => grain.Products["a"].Tags.Add("kept"));
        _rig.Write(grain => grain.Map<string, OldProduct>("products")["a"].Stock = 2);
        _rig.Write(grain =>
        {
            var old = grain.Map<string, OldProduct>("products");
            // The record has no reference that would distinguish a copy from a new one.
            Assert.Throws<NotSupportedException>(() => old["a"] = old["a"] with { Stock = 4 });
            old["a"].Stock = 3;
        });
        _rig.Write(grain =>
        {
            var old = grain.Map<string, OldProduct>("products");
            old["moved"] = old["a"];
            old.Remove("a");
        });
        _rig.Read(grain => Assert.Equal((3, "kept"), (grain.Products["moved"].Stock, grain.Products["moved"].Tags.Single())));
    }

    [Fact]
    public void A_copy_of_a_value_takes_the_unknown_properties_of_its_original_wherever_it_is_stored()
    {
        _rig.Write(grain =>
        {
            foreach (var name in new[] { "one", "two" }) grain.Map<string, Label>("labels")[name] = new Label(name, 0, $"note of {name}");
        });
        _rig.Write(grain =>
        {
            var old = grain.Map<string, OldLabel>("labels");
            (old["one"], old["two"]) = (old["two"] with { Size = 2 }, old["one"] with { Size = 1 });
            old.Add("copy", old["one"] with { Size = 3 });
        });
        _rig.Read(grain => Assert.Equal(
            [new Label("two", 3, "note of two"), new Label("two", 2, "note of two"), new Label("one", 1, "note of one")],
            grain.Map<string, Label>("labels").Values));
    }

    sealed record Label(string Name, int Size, string? Note);

    sealed record OldLabel(string Name, int Size);

    [Fact]
    public void Keys_sort_as_their_type_does()
    {
        var random = new Random(1);
        Sorts(long.MaxValue, -1, 0, long.MinValue, 256);
        Sorts<ulong>(ulong.MaxValue, 0UL, long.MaxValue, 1UL);
        Sorts<short>(-300, 5, 300);
        Sorts(DayOfWeek.Saturday, DayOfWeek.Sunday, DayOfWeek.Monday);
        Sorts(TimeSpan.FromDays(1), TimeSpan.MinValue, TimeSpan.Zero);
        Sorts(DateOnly.MaxValue, new DateOnly(2026, 1, 1), DateOnly.MinValue);
        Sorts(new DateTimeOffset(2026, 1, 1, 1, 0, 0, TimeSpan.Zero), new DateTimeOffset(2026, 1, 1, 2, 0, 0, TimeSpan.FromHours(5)));
        Sorts(Enumerable.Range(0, 50).Select(_ => new Guid(random.GetItems<byte>([0, 1, 127, 128, 255], 16))).ToArray());

        void Sorts<TKey>(params TKey[] keys) where TKey : notnull
        {
            _rig.Write(grain => Array.ForEach(keys, key => grain.Map<TKey, bool>(typeof(TKey).Name).Add(key, true)));
            _rig.Read(grain => Assert.Equal(keys.Order(), grain.Map<TKey, bool>(typeof(TKey).Name).Keys));
        }
    }

    [Fact]
    public void Invalid_use_is_rejected_with_the_reason()
    {
        Failed(_rig.Try(grain => grain.Map<double, int>("x")), "cannot be the key");
        Failed(_rig.Try(grain => grain.Map<int, int>("$events")), "must not begin with '$'");
        Failed(_rig.Try(grain => grain.Map<int, int>(new string('x', 129))), "129 characters");
        Failed(_rig.Try(grain => grain.Map<int, Product>("products").Clear()), "is a dictionary of string keys and JSON values");
        Failed(_rig.Try(grain => grain.Products[new string('k', 2049)] = new Product()), "has 2049 bytes");
        Failed(_rig.Try(grain => grain.Texts[1] = new string('v', 1_100_000)), "has 1100002 bytes");
        Failed(_rig.Try(grain => grain.Map<int, Stream>("streams")[1] = Stream.Null), "not serializable");
        Failed(_rig.Try(grain => grain.Jobs.Enqueue(null!)), "cannot hold null");
        Failed(_rig.Try(grain => Enumerable.Range(0, 1000).ToList().ForEach(i => grain.Map<int, int>($"c{i}")[0] = i)), "at most 1000 collections");
        Failed(_rig.Try(grain =>
        {
            grain.Delete();
            grain.Texts[1] = "lost";
        }), "after DeleteState");
    }

    [Fact]
    public void A_turn_that_exceeds_its_limit_fails_even_if_it_catches_the_exception() => Failed(_rig.Try(grain =>
    {
        grain.Texts[1] = new string('v', 600_000);
        Assert.Throws<InvalidOperationException>(() => grain.Texts[2] = new string('v', 600_000));
    }), "Divide the work among several turns");

    [Fact]
    public void A_superseded_activation_does_not_read_the_rows_of_its_successor()
    {
        new CollectionRig(_rig.Part).Write(grain => grain.Products["a"].Stock = 2);
        Failed(_rig.BeginRead()(grain => _ = grain.Products["a"]), "superseded");
    }

    [Fact]
    public void Pending_changes_are_released_as_they_commit()
    {
        for (var i = 0; i < 200; i++)
        {
            Succeeded(_rig.Try(grain => grain.Texts[i] = "x"));
            if (_rig.Uncommitted == 5) _rig.Commit(3);
            Assert.InRange(_rig.Newest.Collections.PendingCount, 1, 7);
        }

        _rig.Commit();
        Assert.Equal(0, _rig.Turns.Grain.Committed.Collections.PendingCount);
    }

    sealed record OldProduct
    {
        public int Stock { get; set; }
    }
}
