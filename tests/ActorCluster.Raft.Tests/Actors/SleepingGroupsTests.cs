using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using TestNode = ActorCluster.Raft.Tests.Actors.TestCluster.TestNode;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Idle groups of real nodes: faults D1, D2.</summary>
public sealed class SleepingGroupsTests
{
    static readonly RaftOptions Sleepy = new() { Tick = TimeSpan.FromMilliseconds(20), SleepAfterTicks = 20 };

    [Fact]
    public async Task An_idle_group_sleeps_and_serves_writes_and_reads_everywhere()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await AllSleepAsync(cluster.Nodes);
        Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync("one")).Outcome);
        await AllSleepAsync(cluster.Nodes);
        foreach (var node in cluster.Nodes)
        {
            Assert.Equal(["one"], await node.ReadAsync());
            await AllSleepAsync(cluster.Nodes);
        }
    }

    [Fact]
    public async Task A_group_falls_asleep_while_its_leader_serves_reads()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await cluster.WriteAsync("one");

        var asleep = AllSleepAsync(cluster.Nodes);
        while (!asleep.IsCompleted) Assert.Equal(["one"], await (await cluster.LeaderAsync()).ReadAsync());

        await asleep;
    }

    [Fact]
    public async Task A_group_that_must_not_sleep_does_not()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy with { SleepAfterTicks = 0 });
        await cluster.WriteAsync("one");
        await Task.Delay(Sleepy.Tick * 40, TimeProvider.System);
        Assert.DoesNotContain(cluster.Nodes, n => n.Replica.Status.IsAsleep);
    }

    [Fact]
    public async Task A_sleeping_group_wakes_periodically_to_check_its_members()
    {
        await using var cluster = await TestCluster.StartAsync(1, Sleepy with { SleepAtMostTicks = 10 });
        var node = cluster.Nodes.Single();
        for (var i = 0; i < 3; i++)
        {
            await node.WhenAsync(s => s.IsAsleep);
            await node.WhenAsync(s => !s.IsAsleep);
        }
    }

    [Fact]
    public async Task D2_AllSleepingGroupsOfANodeThatIsKilled_HaveALeaderSoon_AndServe()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await StartGroupsAsync(cluster, 200);
        await AllSleepAsync(cluster.Nodes);
        var killed = cluster.Nodes.First();
        var survivors = cluster.Nodes.Skip(1).ToArray();
        await killed.KillAsync();
        await AllServeAsync(survivors);

        // No group sleeps while a member is down. All of them sleep again after it restarts from its log.
        Assert.All(survivors, n => Assert.DoesNotContain(n.Host.Groups, g => g.Status.IsAsleep));
    }

    /// <summary>No connection breaks, as with SIGSTOP, so the other nodes detect the failure only by its silence.</summary>
    [Fact]
    public async Task D2_AllSleepingGroupsOfANodeThatFallsSilent_HaveAnotherLeaderSoon_AndServe()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await StartGroupsAsync(cluster, 50);
        await AllSleepAsync(cluster.Nodes);
        var silent = cluster.Nodes.MaxBy(n => n.Host.Groups.Count(g => g.Status.Role == RaftRole.Leader))!;
        cluster.Silence(silent);
        await AllServeAsync(cluster.Nodes.Where(n => n != silent).ToArray());

        // It hears the others, so it knows that it leads no more.
        await silent.WhenAsync(_ => silent.Host.Groups.All(g => g.Status.Role != RaftRole.Leader));
    }

    /// <summary>The node keeps sending keep-alives, as it does when a read of its rows waits for a disk that hangs.</summary>
    [Fact]
    public async Task D6_A_sleeping_leader_that_is_blocked_in_a_read_is_replaced()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await cluster.WriteAsync("one");
        await AllSleepAsync(cluster.Nodes);
        var blocked = await cluster.LeaderAsync();
        using var disk = new ManualResetEventSlim();
        var reading = blocked.Replica.ReadAsync(_ => disk.Wait(Timeout.Infinite), TestCluster.Soon());
        try
        {
            await cluster.LeaderAsync(except: blocked);
        }
        finally
        {
            disk.Set();
        }

        await reading;
        await blocked.WhenAsync(status => status.Role != RaftRole.Leader);
    }

    /// <summary>The process and its connections may outlive the failure.</summary>
    [Fact]
    public async Task D6_A_sleeping_leader_whose_consensus_has_failed_is_replaced()
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await cluster.WriteAsync("one");
        await AllSleepAsync(cluster.Nodes);
        var failed = await cluster.LeaderAsync();

        failed.Host.Fail(new IOException("the disk is gone"), "the node's log");

        await AllServeAsync([.. cluster.Nodes.Where(node => node != failed)]);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task D1_ARestartedReplicaOfASleepingGroup_FindsALeader_AndAllSleepAgain(bool leader)
    {
        await using var cluster = await TestCluster.StartAsync(3, Sleepy);
        await cluster.WriteAsync("one");
        await AllSleepAsync(cluster.Nodes);
        var node = cluster.Nodes.First(n => n.Replica.Status.Role == RaftRole.Leader == leader);
        await node.KillAsync();
        node = await cluster.StartNodeAsync(node.Uid.Value);
        Assert.Equal(["one"], await node.ReadAsync());
        await cluster.WriteAsync("two");
        await AllSleepAsync(cluster.Nodes);
        foreach (var each in cluster.Nodes) Assert.Equal(["one", "two"], await each.ReadAsync());
    }

    static async Task StartGroupsAsync(TestCluster cluster, int count)
    {
        var config = new GroupConfig { Voters = { cluster.Nodes.Select(n => n.Uid.Value) } };
        for (var i = 0; i < count; i++)
        {
            foreach (var node in cluster.Nodes) node.Host.Start(new GroupId(2000 + (ulong)i), config, () => new WordList());
        }

        await Task.WhenAll(cluster.Nodes.Select(n => n.WhenAsync(_ => n.Host.Groups.All(g => !g.Status.Leader.IsNone))));
    }

    static Task AllSleepAsync(IEnumerable<TestNode> nodes) =>
        Task.WhenAll(nodes.Select(n => n.WhenAsync(_ => n.Host.Groups.All(g => g.Status.IsAsleep))));

    /// <summary>Each group has a leader among these nodes, and takes a write there.</summary>
    static async Task AllServeAsync(TestNode[] nodes)
    {
        var ct = TestCluster.Soon();
        var groups = nodes[0].Host.Groups.Select(g => g.Id).ToList();
        var uids = nodes.Select(n => n.Uid).ToHashSet();
        await Task.WhenAll(nodes.Select(n => n.WhenAsync(_ => n.Host.Groups.All(g => uids.Contains(g.Status.Leader)))));
        await Task.WhenAll(groups.Select(group => TestCluster.WriteAsync("served", () => LeaderAsync(group))));

        async Task<IReplicaGroup> LeaderAsync(GroupId group)
        {
            while (true)
            {
                if (nodes.Select(n => n.Host.Find(group)!).FirstOrDefault(r => r.Status.LeaderReady) is { } leader) return leader;
                await Task.Delay(TimeSpan.FromMilliseconds(10), TimeProvider.System, ct);
            }
        }
    }
}
