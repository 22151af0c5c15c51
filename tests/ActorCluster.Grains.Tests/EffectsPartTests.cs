using ActorCluster.Grains.Storage;
using ActorCluster.Grains.Turns;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Checking;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

/// <summary>The outbox and the reminders in a partition's replicated state, against a model in plain collections.</summary>
public class EffectsPartTests
{
    const int Steps = 400;

    PartitionStateMachine _machine;

    public EffectsPartTests() => _machine = NewMachine();

    GrainStatePart Part => _machine.Part<GrainStatePart>();

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public void The_state_matches_the_model_also_after_a_restore_from_a_snapshot_at_any_step(int seed)
    {
        var random = new Random(seed);
        var model = new EffectsModel();
        for (var step = 0; step < Steps; step++)
        {
            var command = model.Next(random);
            if (step > 0 && random.Next(8) == 0)
            {
                // Another leader, which has only the snapshot.
                var other = Restored(_machine, random);
                Apply(other, command);
                Apply(_machine, command);
                Assert.Equal(StateHasher.Of(_machine.Capture()), StateHasher.Of(other.Capture()));
                Assert.Equal(RowsOf(_machine), RowsOf(other));
                _machine.Dispose();
                _machine = other;
            }
            else Apply(_machine, command);

            model.Apply(command, _machine.AppliedIndex);
            model.Check(Part);
        }
    }

    [Fact]
    public void A_snapshot_without_effects_has_no_trace_of_them()
    {
        Apply(_machine, EffectsModel.Turn("a", 0, new TurnEffects { Reminders = { new ReminderChange { Name = "r", DueMs = 5 } } }));
        Apply(_machine, EffectsModel.Turn("a", 1, new TurnEffects { Reminders = { new ReminderChange { Name = "r", Cancel = true } } }));
        var chunk = Assert.Single(Part.Capture());
        var plain =
            new GrainState { Kind = "k", Identity = "a", State = ByteString.CopyFromUtf8("a"), Epoch = new Epoch(1, 1, 2).ToMessage(), Version = 2 };
        Assert.Equal(new GrainStates { Grains = { plain } }.ToByteString(), chunk);
    }

    [Fact]
    public void A_tick_takes_effect_once()
    {
        Apply(_machine, EffectsModel.Turn("a", 0, new TurnEffects { Reminders = { new ReminderChange { Name = "r", DueMs = 5 } } }));
        var tick = new ReminderTick { Name = "r", DueMs = 5, NextDueMs = 9 };
        Assert.Null(Apply(_machine, EffectsModel.Turn("a", 1, new TurnEffects { Tick = tick })).Failure);
        var again = Apply(_machine, EffectsModel.Turn("a", 2, new TurnEffects { Tick = tick }));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.Conflict), (again.Failure.Outcome, again.Failure.Code));
        Assert.Equal(9ul, Assert.Single(Part.Find("k", "a").Reminders.All).DueMs);
    }

    /// <summary>Otherwise a late retry, which sees another state, could still take effect.</summary>
    [Fact]
    public void An_outbox_message_consumes_its_sequence_number_even_if_it_changes_nothing()
    {
        var turns = new GrainTurns(new CounterGrain(), "counter", "a", new Epoch(1, 1, 2), StoredGrain.New);
        var nothing = new CounterAdd().ToByteString();
        foreach (var isFromOutbox in new[] { true, false })
        {
            var (request, _) = turns.Read(
                new GrainCall { MessageType = CounterAdd.Descriptor.FullName, Message = nothing, UsesNumber = isFromOutbox });
            Assert.Equal(isFromOutbox, turns.Run(request!, DateTimeOffset.UnixEpoch).ChangesSomething);
        }
    }

    static CommandReply Apply(PartitionStateMachine machine, GrainCommand command) => (CommandReply)machine.Apply(new Entry
    {
        Index = machine.AppliedIndex + 1,
        Term = 1,
        Payload = Commands.Of(GrainStatePart.PartName, command.ToByteString(), null, 1, 1_000),
    })!;

    private protected virtual PartitionStateMachine NewMachine() => new(0, new GrainStatePart());

    /// <summary>Returns a state machine that is restored from another one's snapshot.</summary>
    private protected virtual PartitionStateMachine Restored(PartitionStateMachine machine, Random random)
    {
        var bytes = new MemoryStream();
        machine.Capture().WriteTo(bytes);
        var restored = NewMachine();
        restored.Restore(new MemoryStream(bytes.ToArray()));
        return restored;
    }

    static IEnumerable<(string Key, ByteString Value)> RowsOf(PartitionStateMachine machine) =>
        ((IPartitionPart)machine.Part<GrainStatePart>()).Rows!.Read([], null).Select(row => (Convert.ToHexString(row.Key), row.Value));
}
