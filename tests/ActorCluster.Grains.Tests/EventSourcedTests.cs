using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

/// <summary>Grains whose state is the fold of their events.</summary>
public class EventSourcedTests
{
    /// <summary>Stores a text. A word is appended to it, and a number truncates it to that length.</summary>
    sealed class TextGrain : EventSourcedGrain<StringValue>
    {
        public TextGrain()
        {
            Apply<StringValue>((text, word) => text.Value += word.Value);
            Apply<Int32Value>((text, length) => text.Value = text.Value[..Math.Min(length.Value, text.Value.Length)]);
            On<StringValue>(word =>
            {
                foreach (var letter in word.Value) Raise(new StringValue { Value = $"{letter}" });
                return State;
            });
            On<Int32Value>(length =>
            {
                Raise(length);
                return State;
            });
            On<Empty>(_ => new StringValue { Value = string.Concat(History.Select(e => $"{e.Position}{(e.Event as StringValue)?.Value ?? "|"}")) });
            On<BoolValue>(_ => { State.Value = "by hand"; });
            On<DoubleValue>(_ => Raise(new DoubleValue()));
        }

        protected override int HistorySize => 3;
    }

    readonly PartitionStateMachine _machine = new(0, new GrainStatePart());
    ulong _index = 1;
    int _entryBytes;

    GrainTurns Activate() => new(new TextGrain(), "text", "x", new Epoch(1, 1, 2), _machine.Part<GrainStatePart>().Find("text", "x"));

    /// <summary>Runs a turn, and applies its entry as the log does.</summary>
    TurnResult Run(GrainTurns turns, IMessage message)
    {
        var request = turns.Read(message).Request!;
        var turn = turns.Run(request, DateTimeOffset.UnixEpoch.AddSeconds(5));
        if (!turn.ChangesSomething) return turn;
        var command = turns.Command(request, turn);
        turns.Shorten(command);
        _entryBytes = command.State.Length;
        Assert.Null(_machine.Part<GrainStatePart>().Apply(command, new ApplyContext(++_index, 1, 0)).Failure);
        turns.Committed(turn, _index);
        return turn;
    }

    string Text(GrainTurns turns, IMessage message) => ((StringValue)Run(turns, message).Reply!).Value;

    [Fact]
    public void The_state_after_a_restart_is_the_fold_of_all_events()
    {
        var turns = Activate();
        var random = new Random(7);
        var expected = "";
        for (var i = 0; i < 500; i++)
        {
            if (random.Next(10) == 0)
            {
                var length = random.Next(400);
                expected = expected[..Math.Min(length, expected.Length)];
                Assert.Equal(expected, Text(turns, new Int32Value { Value = length }));
            }
            else
            {
                var word = new string((char)('a' + random.Next(26)), random.Next(4));
                Assert.Equal(expected += word, Text(turns, new StringValue { Value = word }));
            }

            if (random.Next(20) == 0) turns = Activate();
            Assert.Equal(_machine.Part<GrainStatePart>().Find("text", "x").State, turns.Grain.Applied);
        }

        Assert.Equal(expected, Text(Activate(), new StringValue()));
    }

    [Fact]
    public void An_entry_carries_the_new_events_and_the_newest_can_be_read()
    {
        var turns = Activate();
        Run(turns, new StringValue { Value = "abc" });
        for (var i = 0; i < 300; i++)
        {
            Run(turns, new StringValue { Value = "d" });
            if (i % 50 == 0) Assert.InRange(_entryBytes, 30, 60);
        }

        Run(turns, new Int32Value { Value = 2 });
        Assert.EndsWith("302d303d304|", Text(Activate(), new Empty()), StringComparison.Ordinal);
    }

    [Fact]
    public void Only_events_change_the_state()
    {
        var turns = Activate();
        Run(turns, new StringValue { Value = "ab" });
        var byHand = Run(turns, new BoolValue());
        Assert.Equal(ErrorCode.GrainFailed, byHand.Failure!.Code);
        Assert.Contains("without an event", byHand.Failure.Message, StringComparison.Ordinal);
        Assert.Contains(
            "has not registered the event google.protobuf.DoubleValue", Run(turns, new DoubleValue()).Failure!.Message, StringComparison.Ordinal);
        Assert.Equal("ab", Text(turns, new StringValue()));
    }
}
