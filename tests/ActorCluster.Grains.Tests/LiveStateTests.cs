using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Tests the copy of a large state that read-only turns reuse.</summary>
public sealed class LiveStateTests
{
    readonly Sweeps _time = new();
    readonly CatalogGrain _grain = new();
    readonly GrainTurns _turns;

    public LiveStateTests()
    {
        _grain.LiveBudget = new LiveStateBudget(100_000, _time);
        _turns = new GrainTurns(_grain, "catalog", "x", new Epoch(1, 1, 2), StoredGrain.New);
        Write(catalog => catalog.Numbers.AddRange(Enumerable.Range(0, 2_000)));
    }

    [Fact]
    public void Reads_reuse_one_copy_until_a_write_commits()
    {
        var copy = CopyOfARead();
        Assert.All(Enumerable.Range(0, 500), _ => Assert.Same(copy, CopyOfARead()));
        Write(catalog => catalog.Numbers[0] = 7);
        Assert.Equal((0, 7), (copy.Numbers[0], CopyOfARead().Numbers[0]));
    }

    [Fact]
    public void Reads_are_checked_without_serializing_the_state()
    {
        var copy = CopyOfARead();
        var writes = copy.Writes;
        for (var i = 0; i < 1_000; i++) CopyOfARead();
        Assert.Same(copy, CopyOfARead());
        Assert.Equal(writes, copy.Writes);
    }

    [Fact]
    public void A_read_does_not_see_a_turn_that_failed_or_has_not_committed()
    {
        CopyOfARead();
        Assert.NotNull(Run(new BoolValue(), catalog => catalog.Numbers.Clear()).NewState);
        Assert.NotNull(Run(new BoolValue(), catalog => catalog.Numbers.Insert(catalog.Numbers[0] = -1, 0)).Failure);
        Assert.Equal(Enumerable.Range(0, 2_000), CopyOfARead().Numbers);
    }

    [Fact]
    public void The_first_read_fails_if_it_changes_the_state_and_later_reads_are_unaffected()
    {
        Assert.Contains("read-only", Read(catalog => catalog.Numbers.Clear()).Failure?.Message, StringComparison.Ordinal);
        Assert.Equal(2_000, CopyOfARead().Numbers.Count);
    }

    [Fact]
    public void Every_read_that_changes_the_state_fails_and_no_other_call_sees_the_change()
    {
        for (var i = 0; i < 20; i++)
        {
            Assert.Equal(0, CopyOfARead().Numbers[0]);
            Assert.NotNull(Read(catalog => catalog.Numbers[0]++).Failure);
            Assert.Null(Run(new BoolValue(), catalog => Assert.Equal(0, catalog.Numbers[0])).Failure);
        }
    }

    [Fact]
    public void A_copy_that_is_changed_between_two_reads_is_not_reused()
    {
        CopyOfARead().Numbers.Clear();
        Assert.Equal(2_000, CopyOfARead().Numbers.Count);
    }

    [Fact]
    public void The_first_call_of_each_read_only_method_is_checked()
    {
        CopyOfARead();
        Assert.Contains("read-only", Run(new Int32Value(), catalog => catalog.Numbers.Clear()).Failure?.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_read_that_replaces_the_state_always_fails()
    {
        var copy = CopyOfARead();
        Assert.NotNull(Read(_ => _grain.Replace()).Failure);
        Assert.Equal(copy.Numbers, CopyOfARead().Numbers);
    }

    [Fact]
    public void A_grain_that_keeps_a_part_of_the_state_in_a_field_shares_no_copy()
    {
        Read(catalog => _grain.Kept = catalog.Numbers);
        Assert.NotNull(Run(new BoolValue(), _ => _grain.Kept!.Clear()).Failure);
        Assert.Equal(2_000, CopyOfARead().Numbers.Count);
    }

    [Fact]
    public void The_copies_of_an_idle_grain_are_released()
    {
        var copy = CopyOfARead();
        _time.Sweep();
        Assert.Same(copy, CopyOfARead());
        _time.Sweep();
        _time.Sweep();
        Assert.Null(_grain.Live!.Spare);
        Assert.NotSame(copy, CopyOfARead());
    }

    [Fact]
    public void A_state_beyond_the_budget_is_not_kept()
    {
        Write(catalog => catalog.Numbers.AddRange(Enumerable.Range(0, 30_000)));
        Assert.NotSame(CopyOfARead(), CopyOfARead());
        Assert.Null(_grain.Live!.Spare);
    }

    Catalog CopyOfARead()
    {
        Catalog? seen = null;
        Assert.Null(Read(catalog => seen = catalog).Failure);
        return seen!;
    }

    TurnResult Read(Action<Catalog> handler) => Run(new Empty(), handler);

    void Write(Action<Catalog> handler) => _turns.Committed(Run(new BoolValue(), handler), _turns.Version + 1);

    TurnResult Run(IMessage message, Action<Catalog> handler)
    {
        _grain.Handler = handler;
        return _turns.Run(_turns.Read(message).Request!, DateTimeOffset.UnixEpoch);
    }

    public sealed class Catalog : System.Text.Json.Serialization.IJsonOnSerializing
    {
        public List<int> Numbers { get; } = [];

        [System.Text.Json.Serialization.JsonIgnore]
        public int Writes { get; private set; }

        public void OnSerializing() => Writes++;
    }

    sealed class CatalogGrain : Grain<Catalog>
    {
        public CatalogGrain()
        {
            On<BoolValue>(_ => Handler(State));
            Add(GrainHandler.Of<Empty>() with { Run = Read, IsReadOnly = true });
            Add(GrainHandler.Of<Int32Value>() with { Run = Read, IsReadOnly = true });
        }

        /// <summary>Gets or sets the code of a test, whose closure keeps the copies that it inspects.</summary>
        [field: NonSerialized]
        public Action<Catalog> Handler { get; set; } = _ => { };

        public List<int>? Kept { get; set; }

        public void Replace() => State = new Catalog();

        object Read(object message)
        {
            Handler(State);
            return message;
        }
    }

    /// <summary>Runs the callback of the last timer on demand.</summary>
    sealed class Sweeps : TimeProvider
    {
        public Action Sweep { get; private set; } = () => { };

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            Sweep = () => callback(state);
            return base.CreateTimer(callback, state, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        }
    }
}
