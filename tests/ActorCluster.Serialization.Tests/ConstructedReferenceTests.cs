using System.Collections.ObjectModel;
using System.Text.Json.Serialization;
using static ActorCluster.Serialization.Tests.Trip;

namespace ActorCluster.Serialization.Tests;

/// <summary>The references that constructors and static initializers create lead to the right objects after a read.</summary>
public sealed class ConstructedReferenceTests
{
    [Fact]
    public void Helpers_that_are_not_stored_refer_to_the_stored_members()
    {
        var json = Change<Ledger>("""{"Entries":[1],"Archive":{"Entries":[1]}}""", ledger =>
        {
            ledger.Adder.Add(2);
            ledger.AddThroughDelegates(3);
            ledger.Archiver.Add(2);
            Assert.Equal([1, 2, 3, 3], ledger.View);
            return ledger;
        });
        Assert.Equal("""{"Entries":[1,2,3,3],"Archive":{"Entries":[1,2]}}""", json);
    }

    [Fact]
    public void An_instance_in_a_static_collection_of_its_class_is_read_as_itself()
    {
        Assert.Same(Level.All[1], Copy(new Holder<Level>(Level.All[1])).Value);
        Assert.Same(Level.ByName["top"], Copy(new Holder<Level>(Level.ByName["top"])).Value);
        Assert.NotSame(Level.All[1], Copy(new Holder<Level>(new Level(1))).Value);
        Assert.Equal(7, Read<Level>("""{"~instance":"All[]","Rank":7}""").Rank);
    }

    [Fact]
    public void A_static_instance_of_an_immutable_subclass_is_constant() =>
        Assert.True(ConstantCode.GeneratedBy(typeof(Subscriber).GetConstructor([])).IsEmpty);

    sealed class Ledger
    {
        readonly Action<int> _method;
        readonly Action<int> _closure;

        public Ledger()
        {
            var entries = Entries;
            (_method, _closure) = (entries.Add, entry => entries.Add(entry));
            (Adder, Archiver, View) = (new Adder(Entries), new Adder(Archive.Entries), Entries.AsReadOnly());
        }

        public List<int> Entries { get; } = [];

        public Archive Archive { get; set; } = new();

        [JsonIgnore]
        public Adder Adder { get; }

        [JsonIgnore]
        public Adder Archiver { get; }

        [JsonIgnore]
        public ReadOnlyCollection<int> View { get; }

        public void AddThroughDelegates(int entry) => (_method + _closure)(entry);
    }

    sealed class Archive
    {
        public List<int> Entries { get; } = [];
    }

    readonly struct Adder(List<int> entries)
    {
        public void Add(int entry) => entries.Add(entry);
    }

    sealed class Level(int rank)
    {
        public static readonly Level[] All = [new(0), new(1)];
        public static readonly Dictionary<string, Level> ByName = new() { ["top"] = new(9) };

        public int Rank { get; } = rank;
    }

    sealed class Subscriber
    {
        public Tier Tier { get; set; } = Tier.Free;
    }

    abstract class Tier
    {
        public static Tier Free { get; } = new FreeTier();

        sealed class FreeTier : Tier;
    }
}
