using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Checking;
using Google.Protobuf;

namespace ActorCluster.Grains.Tests;

public class GrainStatePartTests
{
    readonly PartitionStateMachine _machine = new(0, new GrainStatePart());

    CommandReply Apply(GrainCommand command, SessionRef? session = null, ulong hash = 1) => Apply(_machine, command, session, hash);

    static CommandReply Apply(PartitionStateMachine machine, GrainCommand command, SessionRef? session = null, ulong hash = 1) =>
        (CommandReply)machine.Apply(new Entry
        {
            Index = machine.AppliedIndex + 1,
            Term = 1,
            Payload = Commands.Of(GrainStatePart.PartName, command.ToByteString(), session, hash, 1_000),
        })!;

    static GrainCommand Turn(string state, Epoch epoch, ulong baseVersion, string identity = "x") => new()
    {
        Kind = "counter",
        Identity = identity,
        Epoch = epoch.ToMessage(),
        BaseVersion = baseVersion,
        HasState = true,
        State = ByteString.CopyFromUtf8(state),
        ReplyType = "reply",
        Reply = ByteString.CopyFromUtf8($"did {state}"),
    };

    StoredGrain Stored => _machine.Part<GrainStatePart>().Find("counter", "x");

    [Fact]
    public void A_batch_stores_the_reply_of_each_call_that_changed_something_and_is_rejected_if_one_is_a_retry()
    {
        var epoch = new Epoch(1, 1, 2);
        var session = ApplyCommand(new PartitionCommand { OpenSession = new OpenSession() }.ToByteString()).SessionId;
        var version = ApplyBatch("first", 0, Call(1, "one"), Call(2, null), Call(3, "three")).Version;
        Assert.Equal(["one", null, "three"], new ulong[] { 1, 2, 3 }.Select(n => _machine.Look(Call(n, null).Session, n)?.PartReply.ToStringUtf8()));

        // The second call is a retry, or has a number that the first one acknowledges.
        Assert.Equal(ErrorCode.Conflict, ApplyBatch("second", version, Call(4, "four"), Call(3, null)).Failure?.Code);
        Assert.Equal(ErrorCode.Conflict, ApplyBatch("second", version, Call(4, "four"), Call(5, "five", lowestPending: 5)).Failure?.Code);
        Assert.Equal(("first", version), (Stored.State.ToStringUtf8(), Stored.Version));
        Assert.Null(_machine.Look(Call(5, null).Session, 5));

        BatchedCall Call(ulong sequence, string? reply, ulong lowestPending = 1)
        {
            var call = new BatchedCall { Session = new() { SessionId = session, Sequence = sequence, LowestPending = lowestPending } };
            if (reply is not null) call.PartReply = ByteString.CopyFromUtf8(reply);
            call.RequestHash = sequence;
            return call;
        }

        CommandReply ApplyBatch(string state, ulong baseVersion, params BatchedCall[] calls) => ApplyCommand(
            new PartitionCommand
            {
                Calls = { calls },
                Part = new PartCommand { Part = GrainStatePart.PartName, Payload = Turn(state, epoch, baseVersion).ToByteString() },
            }.ToByteString());

        CommandReply ApplyCommand(ByteString command) =>
            (CommandReply)_machine.Apply(new Entry { Index = _machine.AppliedIndex + 1, Term = 1, Payload = command })!;
    }

    [Fact]
    public void One_entry_carries_state_reply_and_session()
    {
        var session = ((CommandReply)_machine.Apply(new Entry
        {
            Index = 1,
            Term = 1,
            Payload = new PartitionCommand { OpenSession = new OpenSession() }.ToByteString(),
        })!).SessionId;
        var reference = new SessionRef { SessionId = session, Sequence = 1, LowestPending = 1 };

        var first = Apply(Turn("one", new Epoch(1, 1, 2), 0), reference);
        Assert.Equal("did one", StoredGrainReply.Parser.ParseFrom(first.PartReply).Reply.ToStringUtf8());
        Assert.Equal((2ul, "one"), (Stored.Version, Stored.State.ToStringUtf8()));

        // The retry was computed on another node from the same state, and must not take effect twice.
        Assert.Equal(first, Apply(Turn("other", new Epoch(1, 2, 2), 0), reference));
        Assert.Equal("one", Stored.State.ToStringUtf8());
    }

    [Fact]
    public void A_command_with_a_lower_epoch_is_rejected_and_changes_nothing()
    {
        Apply(Turn("one", new Epoch(1, 5, 2), 0));
        var stale = Apply(Turn("two", new Epoch(1, 4, 9), Stored.Version));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.StaleEpoch), (stale.Failure.Outcome, stale.Failure.Code));
        Assert.Equal(("one", new Epoch(1, 5, 2)), (Stored.State.ToStringUtf8(), Stored.Epoch));
    }

    [Fact]
    public void A_command_from_an_earlier_term_is_rejected_if_OnlyInTerm_is_set()
    {
        var late = Turn("one", new Epoch(1, 0, 2), 0);
        late.OnlyInTerm = true;
        Assert.Equal(ErrorCode.StaleEpoch, Apply(late).Failure.Code);
        late.OnlyInTerm = false; // as written by releases that lack this flag
        Assert.Null(Apply(late).Failure);
    }

    [Fact]
    public void A_turn_computed_from_another_state_is_rejected_even_with_a_higher_epoch()
    {
        Apply(Turn("one", new Epoch(1, 5, 2), 0));
        var lost = Apply(Turn("two", new Epoch(1, 5, 3), 0));
        Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.StaleEpoch), (lost.Failure.Outcome, lost.Failure.Code));
        Assert.Equal("one", Stored.State.ToStringUtf8());
        Assert.Null(Apply(Turn("two", new Epoch(1, 5, 3), Stored.Version)).Failure);
    }

    [Fact]
    public void E12_Grains_and_their_epochs_survive_a_snapshot()
    {
        for (var i = 0; i < 300; i++) Apply(Turn($"state {i} {new string('x', 2000)}", new Epoch(2, 3, 4), 0, $"grain {i}"));
        Apply(Turn("one", new Epoch(2, 3, 5), 0));

        var bytes = new MemoryStream();
        _machine.Capture().WriteTo(bytes);
        var restored = new PartitionStateMachine(0, new GrainStatePart());
        restored.Restore(new MemoryStream(bytes.ToArray()));

        var again = new MemoryStream();
        restored.Capture().WriteTo(again);
        Assert.Equal(bytes.ToArray(), again.ToArray());
        Assert.Equal(_machine.Bytes, restored.Bytes);
        Assert.Equal(301, restored.Part<GrainStatePart>().Count);
        Assert.Equal(Stored, restored.Part<GrainStatePart>().Find("counter", "x"));
        Assert.Equal(ErrorCode.StaleEpoch, Apply(restored, Turn("late", new Epoch(2, 3, 4), Stored.Version)).Failure.Code);
    }

    /// <summary>
    /// Replicas compare this hash. If this test fails because the snapshot content has changed, raise <c>StateHasher.Version</c>.
    /// Otherwise replicas would appear to diverge during an upgrade, and healthy ones would stop serving.
    /// </summary>
    [Fact]
    public void The_state_hash_matches_hasher_version_1()
    {
        Apply(Turn("one", new Epoch(1, 5, 2), 0));
        Apply(Turn("other", new Epoch(1, 5, 2), 0, "y"));

        Assert.Equal((2, 5362497033514411604UL), (StateHasher.Version, StateHasher.Of(_machine.Capture())));
    }
}
