using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;
using ActorCluster.Simulation.Disk;
using static ActorCluster.Raft.Tests.Storage.StorageTestData;

namespace ActorCluster.Raft.Tests.Storage;

/// <summary>Tests what the disk keeps of a replica that was removed from its group (faults D4), and how that state is recovered.</summary>
public sealed class ForgottenReplicaTests
{
    const string Data = "/data";

    readonly SimDisk _disk = new(new Xoshiro256(1));

    [Fact]
    public void D4_Term_and_vote_are_kept_and_everything_else_is_deleted_permanently()
    {
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory))
        {
            log.AppendAndSync(Create(G1, Entries(1, 9, 1)), Create(G2, Entries(1, 2, 1)));
            log.AppendAndSync(Compact(G1, 5, 1), Forget(G1, term: 4, vote: 3));
        }

        _disk.Crash();
        using var again = NodeLog.Open(_disk, StorageTestData.Directory);
        Assert.Empty(again.Damages);
        var forgotten = again.Recovered[0];
        Assert.Equal(new HardState(4, new NodeUid(3), Commit: 0), forgotten.HardState);
        Assert.Equal(Config(1, 2, 3), forgotten.InitialConfig);
        Assert.Null(forgotten.Snapshot);
        Assert.Empty(forgotten.Entries);
        Assert.Equal(new Suspicion("left out", IsForgotten: true), forgotten.Suspicion);
        Assert.Equal(2, again.Recovered[1].Entries.Count);
    }

    [Fact]
    public void Its_segments_are_released_and_a_later_table_still_knows_its_vote()
    {
        using var log = NodeLog.Open(_disk, StorageTestData.Directory, SmallSegments);
        log.AppendAndSync(Create(G1, Entries(1, 5, 1, payloadChars: 600)), Create(G2));
        for (ulong index = 1; index <= 30; index++) log.AppendAndSync(Append(G2, Entry(index, 1, new string('v', 600))));
        Assert.True(_disk.Segments().Count > 2);
        log.AppendAndSync(Forget(G1, term: 4, vote: 3), Compact(G2, 30, 1));
        Assert.Single(_disk.Segments());
        for (ulong index = 31; index <= 60; index++) log.AppendAndSync(Append(G2, Entry(index, 1, new string('v', 600))));
        log.AppendAndSync(Compact(G2, 60, 1));
        log.Dispose();

        using var again = NodeLog.Open(_disk, StorageTestData.Directory, SmallSegments);
        Assert.Equal(new HardState(4, new NodeUid(3), Commit: 0), again.Recovered[0].HardState);
        Assert.True(again.Recovered[0].Suspicion is { IsForgotten: true, TermIsLost: false });
    }

    /// <summary>The replica keeps its vote, and can be trusted to vote again once a leader has caught it up.</summary>
    [Fact]
    public void D4_It_may_restart_empty_and_never_votes_twice_in_a_term()
    {
        using (var log = NodeLog.Open(_disk, StorageTestData.Directory))
        {
            log.AppendAndSync(Create(G1, Entries(1, 9, 1)), Forget(G1, term: 4, vote: 3));
            Assert.ThrowsAny<InvariantViolationException>(() => log.Append([Vote(G1, term: 4, vote: 2)]));
        }

        _disk.Crash();
        using var again = NodeLog.Open(_disk, StorageTestData.Directory);
        again.AppendAndSync(Append(G1, Entries(1, 12, 5)) with { HardState = new HardState(5, new NodeUid(2), 12), Trusted = true });
        again.Dispose();
        using var last = NodeLog.Open(_disk, StorageTestData.Directory);
        Assert.Null(last.Recovered[0].Suspicion);
        Assert.Equal(12, last.Recovered[0].Entries.Count);
    }

    /// <summary>The node crashed between writing the log record and deleting the file. The leftover snapshot must not restore the replica.</summary>
    [Fact]
    public void D4_A_snapshot_that_was_left_behind_is_removed_at_the_next_start()
    {
        using (var storage = NodeStorage.Open(_disk, Data))
        {
            storage.Log.AppendAndSync(Create(G1, Entries(1, 9, 1)));
            var meta = storage.Snapshots.Save(G1, Meta(5, 1), stream => stream.Write("content"u8));
            storage.Log.AppendAndSync(new LogWrite(G1, null, [], Snapshot: meta));
            storage.Log.AppendAndSync(Forget(G1, term: 4, vote: 3));
        }

        _disk.Crash();
        using var again = NodeStorage.Open(_disk, Data);
        Assert.Empty(again.Damages);
        Assert.Null(again.Groups.Single().Snapshot);
        Assert.Null(again.Snapshots.Newest(G1));
    }

    /// <summary>Otherwise the replica would lead the group with an empty state.</summary>
    [Fact]
    public void Forced_recovery_skips_a_removed_replica()
    {
        using (var storage = NodeStorage.Open(_disk, Data))
            storage.Log.AppendAndSync(Create(G1, Entries(1, 9, 1)), Create(G2, Entries(1, 2, 1)), Forget(G1, term: 4, vote: 3));

        Assert.Equal([G2], ForcedRecovery.Run(_disk, Data, new NodeUid(1), [], "test", DateTimeOffset.UnixEpoch).Select(g => g.Group));
        Assert.Contains(
            "was removed",
            Assert.Throws<ArgumentException>(() => ForcedRecovery.Run(_disk, Data, new NodeUid(1), [G1], "test", DateTimeOffset.UnixEpoch)).Message,
            StringComparison.Ordinal);
    }

    /// <summary>The group continues from the last plan that it executed, so that an older plan cannot undo the recovery.</summary>
    [Fact]
    public void Forced_recovery_keeps_the_number_of_the_plan()
    {
        var config = GroupConfigs.Of([new NodeUid(1), new NodeUid(4)], [], plan: 7);
        using (var storage = NodeStorage.Open(_disk, Data))
        {
            var entry = new Entry { Index = 1, Term = 1, Kind = EntryKind.Config, Payload = Google.Protobuf.MessageExtensions.ToByteString(config) };
            storage.Log.AppendAndSync(Create(G1, entry));
        }

        ForcedRecovery.Run(_disk, Data, new NodeUid(1), [G1], "test", DateTimeOffset.UnixEpoch);
        using var again = NodeStorage.Open(_disk, Data);
        var alone = GroupConfig.Parser.ParseFrom(again.Groups.Single().Entries[^1].Payload);
        Assert.Equal(new GroupConfig { Voters = { 1 }, Plan = 7, Forced = true, RecoveredMs = 1 }, alone);
    }

    static LogWrite Forget(GroupId group, ulong term, ulong vote) =>
        new(group, new HardState(term, new NodeUid(vote), 0), [], Forgotten: "left out");
}
