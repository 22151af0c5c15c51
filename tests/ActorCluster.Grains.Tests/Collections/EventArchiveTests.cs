using ActorCluster.Protocol;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests.Collections;

/// <summary>Tests the history of event-sourced grains beyond the size of their state.</summary>
public sealed class EventArchiveTests
{
    [Theory]
    [InlineData(int.MaxValue, 1_000, 1_500)]
    [InlineData(500, 10, 2_000)]
    [InlineData(100, 20_000, 300)]
    [InlineData(0, 20_000, 100)]
    public void The_history_is_not_limited_by_the_size_of_the_state(int historySize, int eventBytes, int events)
    {
        var rig = Rig(historySize);
        Raise(rig, events, eventBytes);
        rig.Activate();
        Assert.InRange(HistoryOf(rig), Math.Min(historySize, events), Math.Min((2L * historySize) + 64, events));
        Assert.InRange(rig.Part.Find("kind", "a").State.Length, 1, 160 * 1024);
    }

    [Fact]
    public void A_history_with_which_release_0_2_has_filled_the_state_moves_to_the_archive()
    {
        var rig = Rig(10_000);
        rig.Activate(hasCollections: false);
        Raise(rig, 100, 10_000);
        Assert.Contains($"{Limits.MaxValueBytes}", rig.Call(new Int32Value { Value = 10_000 }).Failure!.Message, StringComparison.Ordinal);
        rig.Activate();
        Raise(rig, 70, 10_000);
        Assert.Equal(170, HistoryOf(rig));
        Assert.InRange(rig.Part.Find("kind", "a").State.Length, 1, 160 * 1024);
    }

    [Fact]
    public void An_archive_is_abandoned_after_events_were_folded_without_it()
    {
        var rig = Rig(150);
        Raise(rig, 300, 10);
        rig.Activate(hasCollections: false);
        Raise(rig, 400, 10);
        Assert.InRange(HistoryOf(rig), 150, 364);
        rig.Activate();
        Raise(rig, 300, 10);
        Assert.InRange(HistoryOf(rig), 150, 364);
    }

    static void Raise(CollectionRig rig, int events, int bytes)
    {
        for (var i = 0; i < events; i += 10) CollectionRig.Succeeded(rig.Call(new Int32Value { Value = bytes }));
    }

    static long HistoryOf(CollectionRig rig)
    {
        var result = rig.Call(new Empty());
        CollectionRig.Succeeded(result);
        return ((Int32Value)result.Reply!).Value;
    }

    static CollectionRig Rig(int historySize) => new(create: () => new NumberedGrain(historySize));

    /// <summary>Raises ten events per call. Each event contains its own position.</summary>
    sealed class NumberedGrain : EventSourcedGrain<Int64Value>
    {
        public NumberedGrain(int historySize)
        {
            HistorySize = historySize;
            Apply<StringValue>((count, _) => count.Value++);
            On<Int32Value>(bytes =>
            {
                for (var i = 0; i < 10; i++) Raise(new StringValue { Value = $"{State.Value + 1}".PadRight(bytes.Value) });
            });
            OnRead<Empty>(_ =>
            {
                var history = History;
                var expected = Enumerable.Range((int)State.Value - history.Count + 1, history.Count).Select(n => ((ulong)n, $"{n}")).ToList();
                Assert.Equal(expected, history.Select(Describe));
                Assert.Equal(expected, Enumerable.Range(0, history.Count).Select(i => Describe(history[i])));
                return new Int32Value { Value = history.Count };
            });
        }

        protected override int HistorySize { get; }

        static (ulong, string) Describe(PastEvent past) => (past.Position, ((StringValue)past.Event).Value.TrimEnd());
    }
}
