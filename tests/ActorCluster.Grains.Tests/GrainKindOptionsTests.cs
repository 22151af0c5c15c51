using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Grains.Tests;

public class GrainKindOptionsTests
{
    /// <summary>Version 0 was a text, version 1 a number, version 2 has it doubled.</summary>
    static readonly GrainKindOptions Numbers = new()
    {
        StateVersion = 2,
        Migrate = (from, state) =>
            new Int32Value { Value = 2 * (from == 0 ? StringValue.Parser.ParseFrom(state).Value.Length : Int32Value.Parser.ParseFrom(state).Value) }
                .ToByteString(),
    };

    sealed class NumberGrain : ReplicatedGrain<Int32Value>
    {
        public NumberGrain()
        {
            On<Int32Value>(add => new Int32Value { Value = State.Value += add.Value });
            On<Empty>(_ => State);
        }
    }

    [Fact]
    public void An_older_state_version_is_migrated_on_read_and_stored_with_the_next_change()
    {
        var machine = new PartitionStateMachine(0, new GrainStatePart());
        Apply(new GrainCommand
        {
            Kind = "number",
            Identity = "x",
            Epoch = new Epoch(1, 1, 2).ToMessage(),
            HasState = true,
            State = new StringValue { Value = "four" }.ToByteString()
        });

        var turns = Activate();
        Assert.Null(Run(turns, new Empty(), 8).NewState);
        var turn = Run(turns, new Int32Value { Value = 1 }, 9);
        Apply(turns.Command(Request(new Int32Value()), turn));

        // The version survives a snapshot, and a state with that version is not migrated again.
        var bytes = new MemoryStream();
        machine.Capture().WriteTo(bytes);
        machine = new PartitionStateMachine(0, new GrainStatePart());
        machine.Restore(new MemoryStream(bytes.ToArray()));
        Assert.Equal(2u, Stored().StateVersion);
        Run(Activate(), new Empty(), 9);

        var older = Assert.Throws<InvalidDataException>(() => new GrainKindOptions().Read(Stored(), new NumberGrain()));
        Assert.Contains("version 2", older.Message, StringComparison.Ordinal);

        StoredGrain Stored() => machine.Part<GrainStatePart>().Find("number", "x");
        GrainTurns Activate() => new(new NumberGrain(), "number", "x", new Epoch(1, 1, 3), Numbers.Read(Stored(), new NumberGrain()));
        void Apply(GrainCommand command) => machine.Apply(new Entry
        {
            Index = machine.AppliedIndex + 1,
            Term = 1,
            Payload = Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 0, 1_000),
        });
    }

    [Fact]
    public void Invalid_options_are_named_in_the_error()
    {
        var kinds = new GrainKinds().Add<NumberGrain>("number", Numbers);
        Assert.Throws<ArgumentException>(() => kinds.Configure("unknown", Numbers));
        foreach (var (wrong, name) in new[]
        {
            (new GrainKindOptions { Idle = TimeSpan.Zero }, "Idle"),
            (new GrainKindOptions { MaxWaiting = 0 }, "MaxWaiting"),
            (new GrainKindOptions { StateVersion = 1 }, "Migrate"),
        }) Assert.Contains(name, Assert.Throws<ArgumentException>(() => kinds.Configure("number", wrong)).Message, StringComparison.Ordinal);
    }

    static GrainRequest Request(IMessage message) => new(message, message.Descriptor.FullName, null, 0);

    static TurnResult Run(GrainTurns turns, IMessage message, int reply)
    {
        var turn = turns.Run(Request(message), DateTimeOffset.UnixEpoch);
        Assert.Equal(reply, ((Int32Value)turn.Reply!).Value);
        return turn;
    }
}
