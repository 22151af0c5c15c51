using System.Net;
using System.Net.Sockets;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Actors;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Raft.Tests.Actors;

/// <summary>Tests the Raft host with real actors, real remoting over loopback, and real files.</summary>
public sealed class RaftHostTests
{
    static ByteString Word(string word) => ByteString.CopyFromUtf8(word);

    [Fact]
    public async Task A_voter_that_accepts_connections_but_never_responds_fails_no_write_or_read()
    {
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        await using var cluster = new TestCluster(3);
        cluster.Impersonate(3, silent.LocalEndpoint.ToString()!);
        await cluster.StartNodeAsync(1);
        await cluster.StartNodeAsync(2);

        for (var i = 0; i < 20; i++) Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync($"word-{i}")).Outcome);

        foreach (var node in cluster.Nodes) Assert.Equal(20, (await node.ReadAsync()).Count);
    }

    [Fact]
    public async Task A_transfer_completes_when_it_is_declined_and_otherwise_when_the_leader_has_stepped_down()
    {
        // The election timeout, which also ends a transfer, is longer than the test.
        await using var cluster = await TestCluster.StartAsync(2, new RaftOptions { ElectionTicks = 10_000 });
        var (first, second) = (cluster.Nodes.First(), cluster.Nodes.Last());
        await Wait.UntilAsync(() => StandAndLead(first.Replica), () => $"{first.Replica.Status}");
        await first.ReadAsync(); // The heartbeats of a read report the follower's priority, which a transfer needs.

        await first.Replica.TransferLeadershipAsync(new NodeUid(9)).WaitAsync(TestCluster.Soon());
        Assert.Equal(RaftRole.Leader, first.Replica.Status.Role);

        await first.Replica.TransferLeadershipAsync(second.Uid).WaitAsync(TestCluster.Soon());
        Assert.Equal(RaftRole.Follower, first.Replica.Status.Role);

        static bool StandAndLead(IReplicaGroup replica)
        {
            replica.StandFirst();
            return replica.Status.LeaderReady;
        }
    }

    [Fact]
    public async Task A_sole_voter_becomes_the_leader_without_a_tick()
    {
        await using var cluster = await TestCluster.StartAsync(1, new RaftOptions { Tick = TimeSpan.FromMinutes(5) });
        var replica = cluster.Nodes.Single().Replica;

        await Wait.UntilAsync(() => replica.Status.LeaderReady, () => $"{replica.Status}");
    }

    [Fact]
    public async Task A_group_of_one_commits_and_keeps_what_it_committed_over_a_restart()
    {
        await using var cluster = new TestCluster(1);
        var node = await cluster.StartNodeAsync(1);
        await cluster.LeaderAsync();
        var result = await node.Replica.ReplicateAsync(Word("alpha"), TestCluster.Soon());
        Assert.Equal(ProposalOutcome.Committed, result.Outcome);
        Assert.Equal(1, result.Value);

        await node.KillAsync();
        node = await cluster.StartNodeAsync(1);
        await cluster.LeaderAsync();

        Assert.Equal(["alpha"], await node.ReadAsync());
    }

    /// <summary>Otherwise the recovered entries would stay in memory for the lifetime of the node, long after a snapshot covers them.</summary>
    [Fact]
    public async Task G9_Only_the_replica_retains_the_log_entries_read_at_startup()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        await cluster.WriteAsync("alpha");
        await (await cluster.LeaderAsync()).KillAsync();
        var node = await cluster.StartNodeAsync(1);

        Assert.Equal(["alpha"], await node.ReadAsync());
        Assert.All(node.Storage.Groups, group => Assert.Empty(group.Entries));
        Assert.Empty(node.Storage.Log.Recovered);
    }

    [Fact]
    public async Task A_write_at_the_leader_is_readable_at_every_replica()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.WriteAsync("alpha");
        foreach (var node in cluster.Nodes) Assert.Equal(["alpha"], await node.ReadAsync());
    }

    [Fact]
    public async Task A_follower_rejects_a_proposal_and_returns_the_leader()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        var follower = cluster.Nodes.First(n => n != leader);
        await follower.WhenAsync(s => s.Leader == leader.Uid);

        var result = await follower.Replica.ReplicateAsync(Word("alpha"), TestCluster.Soon());

        Assert.Equal((ProposalOutcome.NotExecuted, ErrorCode.NotLeader, leader.Uid), (result.Outcome, result.Error, result.Leader));
    }

    [Fact]
    public async Task B6_Killing_the_leader_loses_nothing_that_was_acknowledged_and_it_catches_up_when_it_is_back()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        for (var i = 0; i < 20; i++) Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync($"before-{i}")).Outcome);
        var old = await cluster.LeaderAsync();
        await old.KillAsync();

        var next = await cluster.LeaderAsync();
        Assert.Equal(20, (await next.ReadAsync()).Count);
        for (var i = 0; i < 20; i++) Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync($"after-{i}")).Outcome);

        old = await cluster.StartNodeAsync(old.Uid.Value);
        var expected = await next.ReadAsync();
        Assert.Equal(40, expected.Count);
        Assert.Equal(expected, await old.ReadAsync());
    }

    [Fact]
    public async Task All_acknowledged_writes_survive_a_simultaneous_crash_of_all_nodes()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var written = await Task.WhenAll(Enumerable.Range(0, 50).Select(i => cluster.WriteAsync($"w{i}")));
        Assert.All(written, r => Assert.Equal(ProposalOutcome.Committed, r.Outcome));
        foreach (var node in cluster.Nodes.ToList()) await node.KillAsync();
        for (ulong uid = 1; uid <= 3; uid++) await cluster.StartNodeAsync(uid);

        var words = await (await cluster.LeaderAsync()).ReadAsync();

        Assert.Equal(Enumerable.Range(0, 50).Select(i => $"w{i}").Order(StringComparer.Ordinal), words.Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task E7_A_follower_far_behind_catches_up_by_a_snapshot_in_chunks_and_restarts_from_it()
    {
        await using var cluster = await TestCluster.StartAsync(
            3,
            new RaftOptions { SnapshotEntries = 100, KeepTailEntries = 5, Snapshots = new() { ChunkBytes = 700 } });
        var leader = await cluster.LeaderAsync();
        var behind = cluster.Nodes.First(n => n != leader);
        await behind.KillAsync();
        for (var i = 0; i < 450; i++) Assert.Equal(ProposalOutcome.Committed, (await cluster.WriteAsync($"word-{i}")).Outcome);

        behind = await cluster.StartNodeAsync(behind.Uid.Value);
        Assert.Equal(450, (await behind.ReadAsync()).Count);
        Assert.True(behind.Replica.Status.SnapshotIndex >= 100, $"caught up without a snapshot: {behind.Replica.Status}");

        await behind.KillAsync();
        behind = await cluster.StartNodeAsync(behind.Uid.Value);
        Assert.Equal(450, (await behind.ReadAsync()).Count);
    }

    [Fact]
    public async Task A_graceful_stop_transfers_leadership_and_completes_every_pending_proposal()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        await cluster.WriteAsync("first");
        var underWay = Enumerable.Range(0, 200).Select(i => leader.Replica.ReplicateAsync(Word($"w{i}"), TestCluster.Soon())).ToArray();

        await leader.StopAsync();
        var results = await Task.WhenAll(underWay);
        var next = await cluster.LeaderAsync();
        var words = await next.ReadAsync();

        for (var i = 0; i < results.Length; i++)
        {
            if (results[i].Outcome == ProposalOutcome.Committed) Assert.Contains($"w{i}", words);
            if (results[i].Outcome == ProposalOutcome.NotExecuted) Assert.DoesNotContain($"w{i}", words);
        }
    }

    /// <summary>The replica is removed, deleted and added again in the same process, and it keeps its new state after a restart.</summary>
    [Fact]
    public async Task D4_A_removed_replica_discards_its_state_and_rejoins_empty()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        await cluster.WriteAsync("alpha");
        var leader = await cluster.LeaderAsync();
        var left = cluster.Nodes.First(n => n != leader);
        var others = cluster.Nodes.Where(n => n != left).Select(n => n.Uid).ToArray();
        await ChangeAsync(cluster, others, plan: 1);
        left.Replica.NoteLeftOut((await cluster.LeaderAsync()).Replica.Status.CommitIndex);
        await UntilAsync(() => left.Replica.Status.IsLeftOut);

        await left.Host.ForgetAsync(TestCluster.Group);
        Assert.Null(left.Host.Find(TestCluster.Group));
        await Assert.ThrowsAsync<InvalidOperationException>(() => left.Host.ForgetAsync(TestCluster.Group));

        var back = left.Host.Start(TestCluster.Group, new GroupConfig { Voters = { 1, 2, 3 } }, () => new WordList());
        Assert.True(back.Status is { AppliedIndex: 0, Suspicion.IsForgotten: true });
        await cluster.WriteAsync("beta");
        await ChangeAsync(cluster, [.. cluster.Nodes.Select(n => n.Uid)], plan: 2);
        await UntilAsync(() => back.Status is { Suspicion: null, IsLeftOut: false });
        var read = await back.ReadAsync(m => ((WordList)m).Words.ToArray(), TestCluster.Soon());
        Assert.Equal(["alpha", "beta"], read.Value!);
        Assert.DoesNotContain(cluster.Log.Lines, line => line.Contains("is suspect", StringComparison.Ordinal));

        await left.KillAsync();
        left = await cluster.StartNodeAsync(left.Uid.Value);
        Assert.Equal(["alpha", "beta"], await left.ReadAsync());
    }

    static async Task ChangeAsync(TestCluster cluster, NodeUid[] voters, ulong plan)
    {
        var done = false;
        while (!done)
        {
            done = await (await cluster.LeaderAsync()).Replica.ChangeMembersAsync(voters, [], plan) == MembershipChange.Done;
            if (!done) await Task.Delay(10, TestCluster.Soon());
        }
    }

    [Fact]
    public async Task A_stopped_replica_rejects_requests_immediately()
    {
        await using var cluster = await TestCluster.StartAsync(1);
        var node = await cluster.LeaderAsync();
        await node.StopAsync();

        var proposal = await node.Replica.ReplicateAsync(Word("late"), TestCluster.Soon());
        var read = await node.Replica.ReadAsync(m => m.AppliedIndex, TestCluster.Soon());

        Assert.Equal((ProposalOutcome.NotExecuted, ErrorCode.NodeStopping), (proposal.Outcome, proposal.Error));
        Assert.Equal((false, ErrorCode.NodeStopping), (read.Ok, read.Error));
    }

    [Fact]
    public async Task A_leader_without_a_quorum_steps_down_and_its_proposal_ends_Unknown()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        foreach (var other in cluster.Nodes.Where(n => n != leader).ToList()) await other.KillAsync();

        var result = await leader.Replica.ReplicateAsync(Word("lonely"), TestCluster.Soon());

        Assert.NotEqual(ProposalOutcome.Committed, result.Outcome);
        Assert.Contains(result.Error, new[] { ErrorCode.NoQuorum, ErrorCode.NotLeader });
        var read = await leader.Replica.ReadAsync(m => m.AppliedIndex, TestCluster.Soon());
        Assert.False(read.Ok);
    }

    [Fact]
    public async Task A_proposal_whose_deadline_passes_ends_in_time()
    {
        await using var cluster = await TestCluster.StartAsync(3);
        var leader = await cluster.LeaderAsync();
        using var deadline = new CancellationTokenSource();
        await deadline.CancelAsync();

        var result = await leader.Replica.ReplicateAsync(Word("late"), deadline.Token);

        Assert.Equal(ErrorCode.DeadlineExceeded, result.Error);
        Assert.NotEqual(ProposalOutcome.Committed, result.Outcome);
    }

    [Fact]
    public async Task A_log_that_fails_stops_the_host_and_acknowledges_nothing_more()
    {
        await using var cluster = new TestCluster(1);
        var log = default(FailingLog);
        var node = await cluster.StartNodeAsync(1, inner => log = new FailingLog(inner));
        await cluster.LeaderAsync();
        var events = new TaskCompletionSource<Exception>(TaskCreationOptions.RunContinuationsAsynchronously);
        _ = node.Host.Failed.ContinueWith(t => events.TrySetResult(t.Exception!.GetBaseException()), TaskScheduler.Default);

        log!.Fail();
        var result = await node.Replica.ReplicateAsync(Word("lost"), TestCluster.Soon());

        Assert.NotEqual(ProposalOutcome.Committed, result.Outcome);
        Assert.Equal("the disk is gone", (await events.Task.WaitAsync(TestCluster.Soon())).Message);
    }

    /// <summary>A log writer that, after it fails, accepts writes but never reports them as durable.</summary>
    sealed class FailingLog(ILogWriter inner) : ILogWriter
    {
        readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Failed => _failed.Task;

        public void Submit(LogWrite write, Action onDurable)
        {
            if (!_failed.Task.IsCompleted) inner.Submit(write, onDurable);
        }

        public void Fail() => _failed.SetException(new IOException("the disk is gone"));
    }
}
