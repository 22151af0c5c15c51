using ActorCluster.Protocol;
using ActorCluster.Protocol.Admin;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Tables;
using ActorCluster.Raft.Storage;
using ActorCluster.Tables.Typed;
using Google.Protobuf;
using Proto;
using Proto.Cluster;

namespace ActorCluster.Cluster.Tests;

public class ClusterNodeTests
{
    [Fact]
    public async Task Three_nodes_form_one_cluster_serve_keys_and_grains_and_survive_a_stopped_node()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var (n1, n2, n3) = (cluster.Nodes[0], cluster.Nodes[1], cluster.Nodes[2]);
        Assert.Single(cluster.Nodes.Select(n => n.Membership.ClusterId).Distinct());

        for (var i = 0; i < 20; i++)
        {
            var put = await n1.Kv.ExecuteAsync(
                $"k{i}", new KvRequest { Put = new KvPut { Key = $"k{i}", Value = ByteString.CopyFromUtf8($"v{i}") } }, Soon);
            Assert.Null(put.Failure);
        }

        for (var i = 0; i < 20; i++)
        {
            var get = await n2.Kv.ExecuteAsync($"k{i}", new KvRequest { Get = new KvGet { Key = $"k{i}" } }, Soon);
            Assert.Null(get.Failure);
            Assert.Equal($"v{i}", get.Value.ToStringUtf8());
        }

        // A write with an idempotency key takes effect once, whichever nodes receive its retries (G4).
        var once = new KvRequest { Put = new KvPut { Key = "once", Value = ByteString.CopyFromUtf8("v") }, IdempotencyKey = "order-1" };
        var versions = new List<ulong>();
        foreach (var node in cluster.Nodes) versions.Add((await node.Kv.ExecuteAsync("once", once, Soon)).Version);
        Assert.Single(versions.Distinct());

        // The same holds for an item write, whose condition would fail on a second execution.
        Assert.True(await n1.TableClient.CreateAsync("once", new TableKey { Partition = { TextKeys.ReadAttribute("id") } }, Soon));
        foreach (var node in cluster.Nodes)
            await node.TableClient.Of<Dictionary<string, string>>("once").Once("order-1").PutAsync(
                new(StringComparer.Ordinal) { ["id"] = "a" }, "attribute_not_exists(id)", ct: Soon);

        // Calling the same grain from every node through Proto.Cluster's API reaches one activation.
        for (var i = 0; i < 30; i++)
            await cluster.Nodes[i % 3].Cluster.RequestAsync<CounterValue>("visits", "counter", new CounterAdd { Amount = 1 }, Soon);
        var value = await n3.Cluster.RequestAsync<CounterValue>("visits", "counter", new CounterGet(), Soon);
        Assert.Equal(30, value.Value);

        // When a node stops, the others report it and nothing is lost.
        await n3.StopAsync();
        await n1.SeesAsync("n3", MemberState.Unreachable);
        for (var i = 0; i < 20; i++)
        {
            var get = await n1.Kv.ExecuteAsync($"k{i}", new KvRequest { Get = new KvGet { Key = $"k{i}" } }, Soon);
            Assert.Null(get.Failure);
            Assert.Equal($"v{i}", get.Value.ToStringUtf8());
        }

        value = await n2.Grains.CallAsync<CounterValue>("counter", "visits", new CounterAdd { Amount = 1 }, Soon);
        Assert.Equal(31, value.Value);

        // It comes back with its data, as a newer incarnation of itself.
        var before = n3.Uid;
        await cluster.StartNodeAsync(2);
        await n1.SeesAsync("n3", MemberState.Up);
        Assert.Equal(before, cluster.Nodes[2].Uid);
    }

    // With its old UID, the node could vote a second time and count toward a majority that its old disk was part of.
    [Fact]
    public async Task A_member_whose_log_is_gone_does_not_start_again_under_its_uid()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        await cluster.Nodes[0].StopAsync();
        foreach (var lost in new[] { "log", "snapshots", "forming" }) cluster.Lose(0, lost);

        var refused = await Assert.ThrowsAsync<FileDamagedException>(() => cluster.StartNodeAsync(0));
        Assert.Contains("empty the whole directory", refused.Message, StringComparison.Ordinal);
    }

    [Fact]
    public async Task G6_A_node_whose_disk_hangs_still_stops_and_keeps_its_directory_locked()
    {
        // The pending write fails only at its request timeout.
        await using var cluster = await new ClusterBuilder().RequestTimeout(TimeSpan.FromSeconds(5)).StartAsync();
        await cluster.Nodes[0].StopAsync();
        var disk = new HangingDisk(new InMemoryFileSystem());
        var node = await cluster.StartNodeAsync(0, hanging => hanging.Files(disk).Options(o => o.ShutdownTimeout = TimeSpan.FromMilliseconds(500)));
        await node.Joined.WaitAsync(Soon);
        disk.Hang();
        try
        {
            var put = node.Kv.ExecuteAsync("k", new KvRequest { Put = new KvPut { Key = "k", Value = ByteString.Empty } }, Soon).AsTask();

            // Stop on another thread, because the test checks that the call returns.
            await Task.Run(node.StopAsync).WaitAsync(Soon);
            Assert.NotNull((await put.WaitAsync(Soon)).Failure);
            await Assert.ThrowsAsync<FileLockedException>(() => cluster.StartNodeAsync(0, again => again.Files(disk)));
        }
        finally
        {
            disk.Release();
        }
    }

    [Fact]
    public async Task C3_A_stalled_replica_serves_no_stale_reads_and_blocks_no_reader()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var writer = cluster.Nodes[0];
        await WriteAsync(writer, "k", "old");
        var id = (await ReadAsync(writer, "k")).Partition;
        var partition = writer.Partitions().Partitions_.Single(p => p.Partition.Id == id);
        var follower = cluster.Nodes.First(n => n.Uid.Value != partition.Leader);
        Assert.Equal("old", (await ReadAsync(follower, "k")).Value.ToStringUtf8());

        // The replica's actor is blocked for as long as this read runs.
        using var busy = new ManualResetEventSlim();
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var standing = follower.Groups.Single(g => g.Id == new GroupId(partition.Partition.Group)).ReadAsync(
            _ =>
            {
                entered.TrySetResult();
                return busy.Wait(WaitTimeout * 2);
            },
            Soon);
        await entered.Task.WaitAsync(Soon);
        try
        {
            await WriteAsync(writer, "k", "new");
            var reply = await ReadAsync(follower, "k"); // within the deadline of an ordinary request
            Assert.Equal((null, "new"), (reply.Failure?.Message, reply.Value.ToStringUtf8()));
        }
        finally
        {
            busy.Set();
            await standing;
        }
    }

    static Task<KvReply> ReadAsync(ClusterNode node, string key) =>
        node.Kv.ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } }, default).AsTask().WaitAsync(Soon);

    /// <summary>Retries a put until it succeeds, because a stalled leader must be replaced first.</summary>
    static async Task WriteAsync(ClusterNode node, string key, string value)
    {
        var put = new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value) } };
        var ct = Soon;
        while ((await node.Kv.ExecuteAsync(key, put, default).AsTask().WaitAsync(ct)).Failure is not null) ct.ThrowIfCancellationRequested();
    }

    [Fact]
    public async Task The_admin_actor_answers_and_pushes_changes_to_a_subscriber()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var n1 = cluster.Nodes[0];
        var admin = PID.FromAddress(cluster.Nodes[1].System.Address, "admin");

        var members = await n1.System.Root.RequestAsync<Members>(admin, new GetMembers(), Soon);
        Assert.Equal(["n1", "n2", "n3"], members.Members_.Select(m => m.Name).Order());
        Assert.All(members.Members_, m => Assert.Equal(MemberState.Up, m.State));
        Assert.All(members.Members_, m => Assert.Equal(4u, m.Replicas));
        Assert.Equal("grace-period", members.Removal);

        var groups = await n1.System.Root.RequestAsync<Protocol.Admin.Groups>(admin, new GetGroups(), Soon);
        Assert.Contains(groups.Groups_, g => g.Name == "coordinator");
        var partitions = await n1.System.Root.RequestAsync<Partitions>(admin, new GetPartitions(), Soon);
        Assert.Equal(4, partitions.Partitions_.Count);

        await n1.Grains.CallAsync<CounterValue>("counter", "x", new CounterGet(), Soon); // from now on its partition has a leader
        var where = await n1.System.Root.RequestAsync<WhereReply>(admin, new Where { Kind = "counter", Identity = "x" }, Soon);
        Assert.Null(where.Located.Failure);
        Assert.Equal(StableHash.Of("x"), where.Hash);

        var unreachable = new TaskCompletionSource<MembershipChanged>(TaskCreationOptions.RunContinuationsAsynchronously);
        var subscribed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        n1.System.Root.Spawn(Props.FromFunc(context =>
        {
            switch (context.Message)
            {
                case Started: context.Request(admin, new Subscribe()); break;
                case Subscribed: subscribed.TrySetResult(); break;
                case MembershipChanged { Current: MemberState.Unreachable } change: unreachable.TrySetResult(change); break;
            }

            return Task.CompletedTask;
        }));
        await subscribed.Task.WaitAsync(Soon);
        await cluster.Nodes[2].StopAsync();
        Assert.Equal("n3", (await unreachable.Task.WaitAsync(Soon)).Name);

        // An operator need not wait for the grace period but cannot remove a responsive member, and every node reports why a member was removed.
        Assert.Equal(
            ErrorCode.Conflict,
            (await n1.System.Root.RequestAsync<AdminFailure>(admin, new Remove { Node = "n1", Reason = "mistaken" }, Soon)).Failure.Code);
        Assert.Equal(
            ErrorCode.NotFound,
            (await n1.System.Root.RequestAsync<AdminFailure>(admin, new Remove { Node = "n9", Reason = "mistaken" }, Soon)).Failure.Code);
        object removed;
        do removed = await n1.System.Root.RequestAsync<object>(admin, new Remove { Node = "n3", Reason = "sold" }, Soon);
        while (removed is AdminFailure); // the leader must have missed n3 for a moment, or have been replaced when it was n3
        Assert.Equal("n3", Assert.IsType<Removed>(removed).Name);
        foreach (var node in cluster.Nodes[..2])
        {
            var why = await n1.System.Root.RequestAsync<WhyReply>(PID.FromAddress(node.System.Address, "admin"), new Why { Node = "n3" }, Soon);
            Assert.Equal((node.Name, "sold", 3u), (why.AnsweredBy, why.Decisions[^1].Reason, why.Decisions[^1].Basis.Standing));
        }
    }

    /// <summary>A node whose partition or grain host has failed must not continue as if it still served them.</summary>
    [Fact]
    public async Task A_node_fails_when_the_host_of_its_partitions_throws()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var node = cluster.Nodes[0];

        var broken = node.Membership.Current with { Partitions = new PartitionMap { Version = 99 } };
        node.System.Root.Send(PID.FromAddress(node.System.Address, "partitions"), broken);

        await Assert.ThrowsAsync<InvalidDataException>(() => node.Failed.WaitAsync(Soon));
    }
}
