using ActorCluster.Grains.Storage;
using ActorCluster.Keyspace;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.TableStore;
using Google.Protobuf;

namespace ActorCluster.Engine.Tests.Transactions;

/// <summary>Tests what a partition allows between a grain's prepare and its resolution.</summary>
public sealed class GrainTransactionLockTests
{
    static readonly TransactionId Id = new() { Number = 1 };

    readonly GrainStatePart _part = NewPart();
    ulong _version;

    public GrainTransactionLockTests()
    {
        Assert.Null(Apply(TurnTo("old", baseVersion: 0)));
        Assert.Null(Apply(new() { Transaction = new() { Transaction = Id, Grains = { new GrainLock { Turn = TurnTo("new", baseVersion: 1) } } } }));
    }

    [Fact]
    public void Turns_repairs_imports_and_expiry_leave_a_locked_grain_alone()
    {
        var batch = new ImportBatch { Replaces = true, Grains = { new TransferGrain { Identity = "a" } } };
        GrainCommand[] changes =
        [
            TurnTo("other", baseVersion: 1),
            new() { Kind = "k", Identity = "a", Repair = new(), Effects = new() { DeleteState = true } },
            new() { Kind = "k", Imported = batch.ToByteString() },
        ];
        Assert.All(changes, change => Assert.Equal("a transaction has locked k/a", Apply(change)?.Message));
        Apply(new() { Kind = "k", Expiry = new() { Idle = { "a" }, Expired = { "a" }, IdleBeforeMs = ulong.MaxValue } });
        Assert.Equal("old", StateOf(_part));

        var commit = new Resolution { Outcome = new() { Transaction = Id, Commit = true }, Grains = { "k/a" } };
        Apply(new() { Transaction = new() { Resolve = new() { Transactions = { commit } } } });
        Assert.Equal(("new", 2UL), (StateOf(_part), _part.Find("k", "a").Version));
    }

    [Fact]
    public void Only_the_next_turn_of_the_same_activation_resolves_a_lock()
    {
        Assert.NotNull(Apply(new GrainCommand(TurnTo("other", baseVersion: 2)) { Epoch = new() { Term = 1 } }));
        Assert.Equal(1, LocksInSnapshot());

        Assert.Null(Apply(new GrainCommand(TurnTo("er", baseVersion: 2)) { Appends = true }));
        Assert.Equal(("newer", 0), (StateOf(_part), LocksInSnapshot()));

        int LocksInSnapshot() => _part.Capture().Sum(chunk => GrainStates.Parser.ParseFrom(chunk).Locks.Count);
    }

    [Fact]
    public void A_snapshot_that_saves_rows_instead_of_chunks_contains_the_lock()
    {
        IPartitionPart part = _part;
        part.BeginKeeping();
        Assert.Single(_part.Capture(part.Rows!.Capture()).SelectMany(chunk => GrainStates.Parser.ParseFrom(chunk).Locks));
    }

    [Theory]
    [InlineData(true, "new")]
    [InlineData(false, "old")]
    public void A_restore_writes_only_committed_turns(bool isCommitted, string expected)
    {
        var restored = NewPart();
        foreach (var chunk in _part.Capture().Select(GrainStates.Parser.ParseFrom))
        {
            foreach (var locked in chunk.Locks) locked.Committed = isCommitted;
            restored.Import(chunk.ToByteString(), HashRange.All, new ApplyContext(++_version, 1, 1));
        }

        Assert.Equal(expected, StateOf(restored));
    }

    Failure? Apply(GrainCommand command) => _part.Apply(command, new ApplyContext(++_version, 1, 1)).Failure;

    static GrainStatePart NewPart() => new PartitionStateMachine(0, new GrainStatePart(), new TablePart(new MemoryRowStore())).Part<GrainStatePart>();

    static string StateOf(GrainStatePart part) => part.Find("k", "a").State.ToStringUtf8();

    static GrainCommand TurnTo(string state, ulong baseVersion) =>
        new() { Kind = "k", Identity = "a", Epoch = new(), HasState = true, State = ByteString.CopyFromUtf8(state), BaseVersion = baseVersion };
}
