using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Replicas;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Snapshots;

public sealed class SnapshotGrowthTests
{
    const long LargeBytes = 100_000_000;

    [Fact]
    public void Replicas_under_the_same_load_take_their_snapshots_at_different_times_and_equally_often()
    {
        var replicas = (from node in Enumerable.Range(1, 3) from partition in Enumerable.Range(1, 16) select New(new RaftOptions(), partition, node))
            .ToArray();
        var first = replicas.Select(replica => EntriesUntilDue(replica)).ToArray();
        Assert.All(first, entries => Assert.InRange(entries, 2_000, 10_000));
        Assert.InRange(first.CountBy(entries => entries / 1000).Max(thousand => thousand.Value), 1, replicas.Length / 4);
        Assert.All(replicas, replica => Assert.Equal(10_000, EntriesUntilDue(replica)));
    }

    [Fact]
    public void A_small_entry_threshold_is_followed_exactly() =>
        Assert.Equal(2_000, EntriesUntilDue(New(new RaftOptions { SnapshotEntries = 2_000 }, 1, 1)));

    /// <summary>The upper bound is what a start replays. The usual 10,000 entries can exceed a seventh if they are large.</summary>
    [Theory]
    [InlineData(60)]
    [InlineData(200)]
    [InlineData(2_000)]
    public void Snapshots_of_100_MB_take_less_than_eight_times_the_bytes_of_a_log_that_stays_below_a_seventh_of_them(int entryBytes)
    {
        var mostBytes = Math.Max(LargeBytes / 7, 10_000L * entryBytes);
        for (var node = 1; node <= 5; node++)
            Assert.InRange((long)EntriesUntilDue(Large(new RaftOptions(), node), entryBytes) * entryBytes, LargeBytes / 8, mostBytes);
    }

    [Fact]
    public void A_configured_entry_threshold_applies_whatever_the_size_even_if_it_equals_the_default()
    {
        var growth = Large(new RaftOptions { SnapshotEntries = 10_000 } with { LeaseReads = true });
        growth.Restart();
        Assert.Equal(10_000, EntriesUntilDue(growth, entryBytes: 100));
    }

    [Fact]
    public void Files_and_deleted_data_do_not_delay_a_snapshot()
    {
        var onDisk = New(new RaftOptions(), 1, 1);
        onDisk.Measure(new SnapshotMeta { SizeBytes = 1_000, FilesBytes = LargeBytes });
        Assert.InRange(EntriesUntilDue(onDisk, entryBytes: 100), 2_000, 10_000);
        Assert.InRange(EntriesUntilDue(Large(new RaftOptions(), state: new Sized(1_000)), entryBytes: 100), 2_000, 10_000);
    }

    [Fact]
    public void An_abandoned_snapshot_is_due_again_at_once()
    {
        var growth = Large(new RaftOptions());
        growth.BecomeDue();
        Assert.True(growth.HasOutgrown(times: 1));
    }

    static SnapshotGrowth Large(RaftOptions options, int node = 1, ISizedState? state = null) =>
        new(options, new SnapshotMeta { SizeBytes = LargeBytes }, new GroupId(1), new NodeUid((ulong)node), state);

    static SnapshotGrowth New(RaftOptions options, int group, int node) =>
        new(options, newest: null, new GroupId((ulong)group), new NodeUid((ulong)node));

    static int EntriesUntilDue(SnapshotGrowth growth, int entryBytes = 0)
    {
        var (entry, entries) = (new Entry { Payload = ByteString.CopyFrom(new byte[entryBytes]) }, 0);
        for (; !growth.HasOutgrown(times: 1); entries++) growth.Add(entry);
        growth.Restart();
        return entries;
    }

    sealed record Sized(long Bytes) : ISizedState;
}
