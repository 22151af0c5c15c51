using ActorCluster.Keyspace.Tests.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage.Offline;
using Google.Protobuf;

namespace ActorCluster.Keyspace.Tests;

/// <summary>The numbers that a partition issues after a forced recovery. A restore raises them by the same rules.</summary>
public class NumberingTests
{
    static readonly DateTimeOffset Now = new(2027, 3, 1, 0, 0, 0, TimeSpan.Zero);

    [Fact]
    public void A_later_recovery_of_the_same_state_is_above_all_that_the_earlier_one_can_have_issued()
    {
        var (first, second) = (Recovered(Now), Recovered(Now.AddMinutes(1)));
        Assert.True(Put(second) > Put(first) + (60 * 99_000));
        Assert.True(GenerationOf(second) > GenerationOf(first) + 59);
    }

    [Theory]
    [InlineData(1971)]
    [InlineData(2026)]
    [InlineData(2027)]
    [InlineData(9000)]
    public void Whatever_the_clock_says_versions_rise_and_stay_below_two_to_the_48th(int year)
    {
        var machine = Recovered(Now);
        for (var i = 0; i < 3; i++)
        {
            var (version, generation) = (Put(machine), GenerationOf(machine));
            Recover(machine, new DateTimeOffset(year, 1, 1, 0, 0, 0, TimeSpan.Zero));
            Assert.InRange(Put(machine), version + 1_000_000_000, 1UL << 48);
            Assert.True(GenerationOf(machine) > generation + 10_000);
        }
    }

    [Fact]
    public void Versions_keep_rising_through_a_snapshot_a_split_and_a_merge()
    {
        var lower = TestPartition.Restored(Recovered(Now));
        var (before, generation) = (Put(lower), GenerationOf(lower));
        var split = new SplitPartition { At = 1, Partition = 1, Group = GroupId.FirstPartition + 1, Generation = 2, Voters = { 1 } };
        TestMerge.Apply(lower, Commands.Split(split, timeMs: 1));
        var (upper, bytes) = (new PartitionStateMachine(1, new TestPartition.EchoPart()), new MemoryStream());
        lower.Carried!.WriteTo(bytes);
        upper.Restore(new MemoryStream(bytes.ToArray()));
        TestMerge.Apply(lower, Commands.DropSplitOff(new GroupId(split.Group), timeMs: 1));
        Assert.True(Put(upper) > before && GenerationOf(upper) > generation);

        Recover(upper, Now.AddDays(1));
        (before, generation) = (Put(upper), GenerationOf(upper));
        var both = TestMerge.Restore(lower, upper, TestMerge.Begin(lower, upper, new GroupId(split.Group + 1)), new TestPartition.EchoPart());
        Assert.InRange(Put(both), before + 1, before + 10);
        Assert.True(GenerationOf(both) > generation);
    }

    [Fact]
    public async Task Watch_positions_and_session_ids_of_lost_entries_are_not_reused()
    {
        var feed = new KeyFeed(maxChanges: 100, maxBytes: 10_000, new SetClock());
        var machine = new PartitionStateMachine(0) { Observer = feed };
        var lost = Put(machine) + 2;
        Recover(machine, Now);
        for (var i = 0; i < 5; i++)
            Assert.True(TestMerge.Apply(machine, Commands.Of(new KvRequest { OpenSession = new() }, null, 1)).SessionId > 100);

        var watch = new KvWatch { After = KeyHistory.PositionOf(lost), Limit = 10 };
        Assert.Equal(ErrorCode.PositionTooOld, (await feed.ReadAsync(watch, new CancellationToken(canceled: true))).Failure?.Code);
    }

    [Fact]
    public void A_recovery_without_a_time_changes_nothing_so_that_older_replicas_agree()
    {
        var machine = new PartitionStateMachine(0);
        Recover(machine, DateTimeOffset.UnixEpoch);
        Assert.Equal((2UL, null), (Put(machine), HeaderOf(machine).Place));
    }

    static PartitionStateMachine Recovered(DateTimeOffset at)
    {
        var machine = new PartitionStateMachine(0, new TestPartition.EchoPart());
        Put(machine);
        Recover(machine, at);
        return machine;
    }

    static void Recover(PartitionStateMachine machine, DateTimeOffset at)
    {
        var config = new GroupConfig { Voters = { 1 }, Forced = true, RecoveredMs = (ulong)at.ToUnixTimeMilliseconds() };
        var term = machine.AppliedTerm + ForcedRecovery.TermStep;
        machine.Apply(new Entry { Index = machine.AppliedIndex + 1, Term = term, Kind = EntryKind.Config, Payload = config.ToByteString() });
    }

    static ulong Put(PartitionStateMachine machine) =>
        TestMerge.Apply(machine, Commands.Of(new KvRequest { Put = new() { Key = "k" } }, null, 1)).Version;

    static uint GenerationOf(PartitionStateMachine machine) => machine.Place.Generation + HeaderOf(machine).Place.GenerationOffset;

    static PartitionSnapshot HeaderOf(PartitionStateMachine machine) =>
        PartitionSnapshot.Parser.ParseDelimitedFrom(new MemoryStream(TestPartition.Snapshot(machine)));
}
