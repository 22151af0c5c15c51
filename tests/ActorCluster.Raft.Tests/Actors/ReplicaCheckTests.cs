using ActorCluster.Protocol;
using ActorCluster.Raft.Actors;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests that the background check detects diverged replicas, and that a diverged replica serves no requests.</summary>
[Trait(Suite.Name, Suite.Full)]
public sealed class ReplicaCheckTests
{
    static readonly RaftOptions Often = new() { ReplicaCheckInterval = TimeSpan.FromMilliseconds(200) };

    [Fact]
    public void F3_Checking_is_on_by_default() => Assert.Equal(TimeSpan.FromMinutes(10), new RaftOptions().ReplicaCheckInterval);

    [Fact]
    public async Task E10_A_diverged_follower_is_detected_rejects_reads_never_leads_and_is_repaired_by_replaying_the_log()
    {
        // Only the last word diverges, so that a check between the writes finds nothing that a later check would replace.
        const ulong odd = 3;
        await using var cluster = await TestCluster.StartAsync(
            3, Often, machines: uid => new WordList { Flaw = word => uid == odd && word == "word-4" ? FlipABit(word) : word });
        var flawed = cluster.Nodes.Single(n => n.Uid.Value == odd);
        await LeadAnyBut(cluster, flawed);
        var found = cluster.Nodes.Select(n => (Node: n, Event: n.NextAsync<ReplicaDiverged>())).ToDictionary(n => n.Node, n => n.Event);
        for (var i = 0; i < 5; i++) await cluster.WriteAsync($"word-{i}");

        var leader = await LeadAnyBut(cluster, flawed);
        var finding = (await found[leader]).Finding;
        Assert.Equal([flawed.Uid], finding.OddOnes);
        Assert.NotNull(finding.Agreed);
        Assert.Equal([flawed.Uid], (await found[flawed]).Finding.OddOnes);
        Assert.Equal(finding.Index, leader.Replica.Status.Divergence!.Index);
        Assert.False(leader.Replica.Status.IsDiverged);

        // The diverged replica rejects reads, and the others still serve them.
        var refused = await flawed.Replica.ReadAsync(m => ((WordList)m).Words.Count, TestCluster.Soon());
        Assert.Equal((false, ErrorCode.NotLeader), (refused.Ok, refused.Error));
        Assert.Equal("word-4", (await leader.ReadAsync())[4]);

        // It never leads: with one healthy replica down, only the other one can.
        await leader.KillAsync();
        var next = await cluster.LeaderAsync();
        Assert.NotEqual(flawed.Uid, next.Uid);
        await cluster.StartNodeAsync(leader.Uid.Value);

        // The divergence marker survives a restart, and a check that finds a matching state removes it.
        await flawed.KillAsync();
        flawed = await cluster.StartNodeAsync(odd);
        await cluster.WriteAsync("after");
        Assert.Equal((await (await cluster.LeaderAsync()).ReadAsync()).ToArray(), (await flawed.ReadAsync()).ToArray());
        Assert.False(flawed.Replica.Status.IsDiverged);
    }

    [Fact]
    public async Task A_subscriber_finds_the_divergence_in_the_status()
    {
        await using var cluster = await TestCluster.StartAsync(3, Often, machines: uid => new WordList { Flaw = uid == 3 ? FlipABit : null });
        var flawed = cluster.Nodes.Last();
        var status = flawed.NextAsync((ReplicaDiverged _) => flawed.Replica.Status);

        await cluster.WriteAsync("word");

        Assert.True((await status).IsDiverged);
    }

    /// <summary>Otherwise a former leader would be reported as degraded, until it leads again, for a divergence that was resolved long ago.</summary>
    [Fact]
    public async Task A_finding_of_a_former_leader_is_cleared_by_the_next_check_of_the_new_leader()
    {
        const ulong odd = 3;
        await using var cluster = await TestCluster.StartAsync(
            3, Often, machines: uid => uid == odd ? new WordList { Flaw = FlipABit } : new WordList());
        var flawed = cluster.Nodes.Single(n => n.Uid.Value == odd);
        await LeadAnyBut(cluster, flawed);
        var finds = cluster.Nodes.Where(n => n != flawed).Select(n => n.NextAsync<ReplicaDiverged>()).ToArray();
        await cluster.WriteAsync("word");
        await (await Task.WhenAny(finds));
        var first = await cluster.LeaderAsync();
        Assert.NotNull(first.Replica.Status.Divergence);

        var ct = TestCluster.Soon();
        for (var i = 0; first.Replica.Status.Divergence is not null; i++)
        {
            if (await cluster.LeaderAsync() == first) first.Post(new HandoverRequest(NodeUid.None, new TaskCompletionSource()));
            await cluster.WriteAsync($"more-{i}");
            await Task.Delay(TimeSpan.FromMilliseconds(20), TimeProvider.System, ct);
        }

        var next = await cluster.LeaderAsync();
        Assert.NotEqual(first.Uid, next.Uid);
        await next.UntilAsync(s => s.Divergence is not null); // two matching replicas get the agreed hash before the third has responded
        Assert.Equal([flawed.Uid], next.Replica.Status.Divergence!.OddOnes);
    }

    [Fact]
    public async Task A_diverged_leader_steps_down_and_its_group_continues()
    {
        // The flaw is enabled only on the elected leader, so that it is the leader whose state diverges.
        var flawed = 0ul;
        await using var cluster = await TestCluster.StartAsync(
            3, Often, machines: uid => new WordList { Flaw = word => Volatile.Read(ref flawed) == uid && word == "bad" ? FlipABit(word) : word });
        var leader = await cluster.LeaderAsync();
        Volatile.Write(ref flawed, leader.Uid.Value);
        var found = leader.NextAsync<ReplicaDiverged>();
        await leader.Replica.ReplicateAsync(Google.Protobuf.ByteString.CopyFromUtf8("bad"), TestCluster.Soon());

        var finding = (await found).Finding;
        Assert.Equal([new NodeUid(Volatile.Read(ref flawed))], finding.OddOnes);
        var next = await cluster.LeaderAsync(except: cluster.Nodes.Single(n => n.Uid.Value == flawed));
        Assert.Equal("bad", (await next.ReadAsync())[0]);
        await cluster.WriteAsync("more");
        Assert.Equal(["bad", "more"], await next.ReadAsync());
    }

    /// <summary>A restart could rebuild the state from the log, but no log may grow without bound (guarantee G9).</summary>
    [Fact]
    public async Task The_log_of_a_diverged_replica_is_retained_longer_but_not_forever()
    {
        const ulong odd = 3;
        const int every = 5;
        await using var cluster = await TestCluster.StartAsync(
            3, Often with { SnapshotEntries = every }, machines: uid => uid == odd ? new WordList { Flaw = FlipABit } : new WordList());
        var flawed = cluster.Nodes.Single(n => n.Uid.Value == odd);
        await LeadAnyBut(cluster, flawed);
        await cluster.WriteAsync("word");
        await flawed.UntilAsync(s => s.IsDiverged);
        var before = flawed.Replica.Status.SnapshotIndex;

        for (var i = 0; i < 10 * every; i++) await cluster.WriteAsync($"more-{i}");
        await flawed.UntilAsync(s => s.SnapshotIndex > before);
        Assert.InRange(flawed.Replica.Status.SnapshotIndex, before + (8 * every), ulong.MaxValue);
        Assert.True(flawed.Replica.Status.IsDiverged);
    }

    // Neither of the two states is known to be correct, so the check raises an alarm and changes nothing else.
    [Fact]
    public async Task Without_an_agreeing_majority_an_alarm_is_raised_and_the_group_keeps_serving()
    {
        await using var cluster = await TestCluster.StartAsync(
            2, Often, machines: uid => uid == 1 ? new WordList { Flaw = FlipABit } : new WordList());
        var leader = await cluster.LeaderAsync();
        var found = leader.NextAsync<ReplicaDiverged>();
        await cluster.WriteAsync("word");

        var finding = (await found).Finding;
        Assert.Null(finding.Agreed);
        Assert.Empty(finding.OddOnes);
        Assert.Equal(2, finding.Hashes.Count);
        Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync("more")).Outcome);
        foreach (var node in cluster.Nodes) Assert.Equal(2, (await node.ReadAsync()).Count);
    }

    /// <summary>Returns a leader other than the flawed node, transferring leadership if necessary.</summary>
    static async Task<TestCluster.TestNode> LeadAnyBut(TestCluster cluster, TestCluster.TestNode flawed)
    {
        while (true)
        {
            var leader = await cluster.LeaderAsync();
            if (leader != flawed) return leader;
            flawed.Post(new HandoverRequest(NodeUid.None, new TaskCompletionSource()));
            await flawed.WhenAsync(s => s.Role != RaftRole.Leader);
        }
    }

    static string FlipABit(string word) => (char)(word[0] ^ 1) + word[1..];
}
