using ActorCluster.Links;
using ActorCluster.Raft.Snapshots;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Raft.Tests;

/// <summary>Tests that incompatible limits are rejected at startup, with an error that names both.</summary>
public sealed class RaftLimitsTests
{
    [Fact]
    public void The_defaults_are_consistent()
    {
        RaftLimits.Check(new LogWriterOptions());
        Assert.Equal(new SnapshotOptions().ChunkBytes, RaftLimits.ChunkBytes(new SnapshotOptions()));
    }

    [Fact]
    public void Leaders_stop_accepting_proposals_before_followers_reject_them() =>
        Refuses(
            () => RaftLimits.Check(new LogWriterOptions(CongestedBytes: 501, MaxQueuedBytes: 1000)), "CongestedBytes (501)", "MaxQueuedBytes (500)");

    [Fact]
    public void The_log_accepts_the_largest_batch() =>
        Refuses(() => RaftLimits.Check(new LogWriterOptions(MaxBatchBytes: 1L << 30)), "MaxBatchBytes", "LogBatchBytes (1073741824)");

    [Fact]
    public void A_frame_between_nodes_holds_the_largest_message() =>
        Refuses(() => RaftLimits.Check(new LinkOptions { MaxFrameBytes = 1024 * 1024 }), "FrameBytes", "MaxFrameBytes (1048576)");

    [Fact]
    public void A_receiver_accepts_the_chunks_of_a_snapshot()
    {
        Refuses(() => RaftLimits.ChunkBytes(new SnapshotOptions { ChunkBytes = 1024 * 1024 + 1 }), "ChunkBytes (1048577)", "(1048576)");
        Refuses(() => RaftLimits.ChunkBytes(new SnapshotOptions { ChunkBytes = 0 }), "ChunkBytes", "'1'");
    }

    /// <summary>After the queue is half full, each group may still submit the entries that it has accepted.</summary>
    [Theory]
    [InlineData(1, 1000)]
    [InlineData(5, 1000)]
    [InlineData(6, 1100)]
    public void The_bound_of_the_queue_grows_with_the_groups(int groups, long bound) =>
        Assert.Equal(bound, RaftLimits.QueueBound(new LogWriterOptions(CongestedBytes: 500, MaxQueuedBytes: 1000) { MostTakenBytes = 100 }, groups));

    static void Refuses(Action start, string limit, string other)
    {
        var message = Assert.ThrowsAny<ArgumentException>(start).Message;
        Assert.Contains(limit, message, StringComparison.Ordinal);
        Assert.Contains(other, message, StringComparison.Ordinal);
    }
}
