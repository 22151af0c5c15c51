using ActorCluster.Grains.Actors;
using ActorCluster.Grains.Model;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Grains.Tests;

/// <summary>Keys are routed, deduplicated and served on three real nodes in one process, also while members fail.</summary>
public sealed class ClusterKeyTests
{
    static KvRequest Put(string key, string value) => new() { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value) } };

    static KvRequest Get(string key) => new() { Get = new KvGet { Key = key } };

    [Fact]
    public async Task Every_node_serves_every_key()
    {
        await using var cluster = await TestCluster.StartAsync();
        for (var i = 0; i < 30; i++)
        {
            var key = $"key-{i}";
            var put = await cluster.Nodes[i % 3].Runtime.Kv.ExecuteAsync(key, Put(key, $"{i}"), TestCluster.Soon());
            Assert.Null(put.Failure);
            foreach (var node in cluster.Nodes)
            {
                var got = await node.Runtime.Kv.ExecuteAsync(key, Get(key), TestCluster.Soon());
                Assert.Null(got.Failure);
                Assert.Equal(($"{i}", put.Version), (got.Value.ToStringUtf8(), got.Version));
            }
        }

        var missing = await cluster.Nodes[0].Runtime.Kv.ExecuteAsync("nobody", Get("nobody"), TestCluster.Soon());
        Assert.False(missing.Found);
        var deleted = await cluster.Nodes[1].Runtime.Kv.ExecuteAsync(
            "key-0", new KvRequest { Delete = new KvDelete { Key = "key-0" } }, TestCluster.Soon());
        Assert.True(deleted.Found);
    }

    // Node clocks need not agree: the node that receives a deadline measures it on its own clock.
    [Fact]
    public async Task A_leader_whose_clock_is_ahead_serves_forwarded_requests()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var other = cluster.Nodes.First(n => n != cluster.LeaderOf("k"));
        var put = Put("k", "v");
        put.DeadlineUnixMs = (ulong)DateTimeOffset.UtcNow.AddMinutes(-1).ToUnixTimeMilliseconds(); // as the leader's clock would see it

        Assert.Null((await other.Runtime.Kv.ExecuteAsync("k", put, TestCluster.Soon())).Failure);
    }

    [Fact]
    public async Task A_partition_is_a_virtual_actor_of_kind_kv()
    {
        await using var cluster = await TestCluster.StartAsync();
        foreach (var node in cluster.Nodes)
        {
            var key = $"from {node.Name}";
            Assert.Null((await node.Cluster.RequestAsync<KvReply>(key, "kv", Put(key, "1"), TestCluster.Soon())).Failure);
            Assert.Equal("1", (await node.Cluster.RequestAsync<KvReply>(key, "kv", Get(key), TestCluster.Soon())).Value.ToStringUtf8());
        }
    }

    [Fact]
    public async Task E11_A_request_with_a_session_takes_effect_once_when_retried_on_any_node()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var opened = await cluster.Nodes[0].Runtime.Kv.ExecuteAsync("a", new KvRequest { OpenSession = new OpenSession() }, TestCluster.Soon());
        var first = Put("a", "first");
        first.Session = new SessionRef { SessionId = opened.SessionId, Sequence = 1, LowestPending = 1 };
        var reply = await cluster.Nodes[0].Runtime.Kv.ExecuteAsync("a", first, TestCluster.Soon());
        await cluster.Nodes[1].Runtime.Kv.ExecuteAsync("a", Put("a", "second"), TestCluster.Soon());
        foreach (var node in cluster.Nodes)
            Assert.Equal(reply.Version, (await node.Runtime.Kv.ExecuteAsync("a", first, TestCluster.Soon())).Version);
        Assert.Equal("second", (await cluster.Nodes[2].Runtime.Kv.ExecuteAsync("a", Get("a"), TestCluster.Soon())).Value.ToStringUtf8());

        first.Session.SessionId = 999_999;
        var unknown = await cluster.Nodes[0].Runtime.Kv.ExecuteAsync("a", first, TestCluster.Soon());
        Assert.Equal((OutcomeKind.Unknown, ErrorCode.SessionExpired), (unknown.Failure.Outcome, unknown.Failure.Code));
    }

    [Fact]
    public async Task E11_Lost_outcomes_and_late_commits_count_nothing_twice_and_lose_nothing()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 2, wrap: group => new LosingGroup(group));
        var calls = Enumerable.Range(0, 120).Select(i =>
            cluster.Nodes[i % 3].Runtime.Grains.CallAsync<CounterValue>(
                "counter", $"word-{i % 4}", new CounterAdd { Amount = 1 }, TestCluster.Soon()));
        // All replies are distinct, so each call saw the effect of exactly its own turn.
        var replies = (await Task.WhenAll(calls)).Select((reply, i) => (Word: i % 4, reply.Value));
        Assert.All(
            replies.GroupBy(r => r.Word),
            word => Assert.Equal(Enumerable.Range(1, 30).Select(n => (long)n), word.Select(r => r.Value).Order()));

        foreach (var node in cluster.Nodes)
        {
            var first = await node.Runtime.Kv.ExecuteAsync(node.Name, Put(node.Name, "first"), TestCluster.Soon());
            var second = await node.Runtime.Kv.ExecuteAsync(node.Name, Put(node.Name, "second"), TestCluster.Soon());
            Assert.Null(first.Failure);
            Assert.Null(second.Failure);
            Assert.Equal("second", (await node.Runtime.Kv.ExecuteAsync(node.Name, Get(node.Name), TestCluster.Soon())).Value.ToStringUtf8());
        }
    }

    [Fact]
    public async Task C1_A_write_before_an_election_is_readable_immediately_after_it()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        var others = cluster.Nodes.Where(n => !n.Leads(0)).ToArray();
        for (var i = 0; i < 10; i++) await others[0].Runtime.Kv.ExecuteAsync("a", Put("a", $"{i}"), TestCluster.Soon());
        await cluster.KillAsync(cluster.LeaderOf("a"));
        // Sent before the election: the new leader replies, with at least the acknowledged value.
        foreach (var got in await Task.WhenAll(others.Select(n => n.Runtime.Kv.ExecuteAsync("a", Get("a"), TestCluster.Soon()).AsTask())))
            Assert.Equal("9", got.Value.ToStringUtf8());
    }

    [Fact]
    public async Task G8_A_removed_node_rejects_requests_until_it_rejoins()
    {
        await using var cluster = await TestCluster.StartAsync();
        var removed = cluster.Nodes[0];
        await SetAsync(MemberState.Removed);
        foreach (var request in new[] { Put("a", "1"), Get("a") })
        {
            var refused = await removed.Runtime.Kv.ExecuteAsync("a", request, TestCluster.Soon());
            Assert.Equal((OutcomeKind.NotExecuted, ErrorCode.NotAMember), (refused.Failure.Outcome, refused.Failure.Code));
        }

        var call = await Assert.ThrowsAsync<GrainCallException>(
            () => removed.Runtime.Grains.CallAsync<CounterValue>("counter", "x", new CounterAdd { Amount = 1 }, TestCluster.Soon()));
        Assert.Equal(ErrorCode.NotAMember, call.Failure.Code);
        var located = await cluster.Nodes[1].System.Root.RequestAsync<Located>(
            PID.FromAddress(removed.System.Address, WellKnownNames.HostActor), new Locate { Kind = "counter", Identity = "x" }, TestCluster.Soon());
        Assert.Equal(ErrorCode.NotAMember, located.Failure.Code);

        await SetAsync(MemberState.Up);
        Assert.Null((await removed.Runtime.Kv.ExecuteAsync("a", Put("a", "1"), TestCluster.Soon())).Failure);

        async Task SetAsync(MemberState state)
        {
            cluster.SetState(removed, state);
            using var look = new PeriodicTimer(TimeSpan.FromMilliseconds(5));
            var patience = TestCluster.Soon();
            while (removed.Runtime.State.Members.Find(removed.Uid)!.State != state) await look.WaitForNextTickAsync(patience);
        }
    }

    [Fact]
    public async Task A_node_without_replicas_routes_and_calls()
    {
        await using var cluster = await TestCluster.StartAsync(nodes: 4);
        var outsider = cluster.Nodes[3];
        for (var i = 0; i < 8; i++)
        {
            Assert.Null((await outsider.Runtime.Kv.ExecuteAsync($"k{i}", Put($"k{i}", "1"), TestCluster.Soon())).Failure);
            Assert.Equal("1", (await outsider.Runtime.Kv.ExecuteAsync($"k{i}", Get($"k{i}"), TestCluster.Soon())).Value.ToStringUtf8());
            Assert.Equal(
                1,
                (await outsider.Cluster.RequestAsync<CounterValue>($"k{i}", "counter", new CounterAdd { Amount = 1 }, TestCluster.Soon())).Value);
        }
    }

    [Fact]
    public async Task Without_a_majority_requests_end_as_NotExecuted_before_their_deadline()
    {
        await using var cluster = await TestCluster.StartAsync(partitions: 1);
        await cluster.KillAsync(cluster.Nodes[0]);
        await cluster.KillAsync(cluster.Nodes[0]);
        var last = cluster.Nodes[0];
        // Each request ends at its own deadline, whether or not the node still knows a leader.
        using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(3));
        var get = await last.Runtime.Kv.ExecuteAsync("a", Get("a"), deadline.Token);
        Assert.Equal(OutcomeKind.NotExecuted, get.Failure.Outcome);
        Assert.Equal(ErrorCode.NoQuorum, get.Failure.Code);
    }
}
