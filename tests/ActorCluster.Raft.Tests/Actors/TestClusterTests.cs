using ActorCluster.Raft.Actors;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>A busy machine can depose a leader at any time, so the writes of all tests must survive that.</summary>
public sealed class TestClusterTests
{
    [Fact]
    public async Task A_write_whose_outcome_was_unknown_is_committed_exactly_once()
    {
        await using var cluster = await TestCluster.StartAsync(2, new RaftOptions { Tick = TimeSpan.FromMilliseconds(20) });
        var leader = await cluster.LeaderAsync();
        cluster.Silence(cluster.Nodes.Single(n => n != leader));
        var write = cluster.WriteAsync("one");

        // The leader loses its quorum and abandons both proposals at the same tick.
        var probe = await leader.Replica.ReplicateAsync(ByteString.CopyFromUtf8("probe"), TestCluster.Soon());
        Assert.NotEqual(ProposalOutcome.Committed, probe.Outcome);
        cluster.EndSilence();

        Assert.Equal(ProposalOutcome.Committed, (await write).Outcome);
        Assert.Single(await leader.ReadAsync(), "one");
    }
}
