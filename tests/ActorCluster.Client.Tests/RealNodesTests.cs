using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using Proto.Cluster;

namespace ActorCluster.Client.Tests;

/// <summary>Tests the whole client API against three in-process nodes, one of which stops.</summary>
public sealed class RealNodesTests : IAsyncLifetime
{
    InProcessCluster _cluster = null!;
    ActorClusterClient _client = null!;

    public async Task InitializeAsync()
    {
        _cluster = await new ClusterBuilder(3).DefaultShutdown().StartAsync();
        _client = await _cluster.ConnectAsync(timeout: TimeSpan.FromSeconds(60));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Grains_keys_and_admin_requests_work_from_a_client_and_survive_a_stopped_node()
    {
        await Parallel.ForAsync(0, 200, async (i, ct) =>
            await _client.Grains.CallAsync<CounterValue>("counter", $"c{i % 10}", new CounterAdd { Amount = 1 }, ct));
        Assert.Equal(20, (await _client.Grains.CallAsync<CounterValue>("counter", "c3", new CounterGet())).Value);

        var written = await _client.Kv.PutAsync("key/ü", Encoding.UTF8.GetBytes("value"));
        var read = await _client.Kv.GetAsync("key/ü");
        Assert.Equal(("value", written.Version), (Encoding.UTF8.GetString(read!.Bytes.Span), read.Version));
        Assert.True((await _client.Kv.DeleteAsync("key/ü")).Existed);
        Assert.Null(await _client.Kv.GetAsync("key/ü"));

        // Proto.Cluster's own call finds any kind.
        var reply = await _client.Cluster.RequestAsync<KvReply>("key/ü", "kv", new KvRequest { Get = new KvGet { Key = "key/ü" } }, Soon);
        Assert.Null(reply.Failure);
        Assert.Equal(20, (await _client.Cluster.RequestAsync<CounterValue>("c4", "counter", new CounterGet(), Soon)).Value);

        // A follower does not know whether a key has expired, so the read must reach the leader.
        await _client.Kv.WriteAsync(new("short", default) { Ttl = TimeSpan.FromMinutes(10) });
        foreach (var node in _cluster.Nodes)
            Assert.InRange((await node.Kv.ExecuteAsync("short", new KvRequest { Get = new KvGet { Key = "short" } }, Soon)).TtlMs, 1UL, 600_000UL);

        var members = await _client.Admin.MembersAsync();
        Assert.Equal(["n1", "n2", "n3"], members.Members_.Select(m => m.Name).Order(StringComparer.Ordinal));
        Assert.Equal(4, (await _client.Admin.PartitionsAsync()).Partitions_.Count);
        Assert.Equal("n2", (await _client.Admin.GroupsAsync(_cluster.Addresses[1])).AnsweredBy);
        Assert.Equal("counter/c3", (await _client.Admin.WhereAsync("counter", "c3")).Located.Id.Split('@')[0]);

        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(60));
        await using var watch = _client.Admin.WatchAsync(members, patience.Token).GetAsyncEnumerator(patience.Token);
        var change = watch.MoveNextAsync().AsTask();
        var keys = _client.Kv.Watch("watched/", (await _client.Kv.ListAsync(new())).Position);
        var told = Task.Run(
            async () => await keys.Take(80).Select(k => (k.Key, Value: Encoding.UTF8.GetString(k.Value.Span))).ToArrayAsync(patience.Token));
        await WriteAsync(0, 5);
        await _cluster.Nodes[0].StopAsync();
        await WriteAsync(5, 10);
        // Each change once, those of each key in their order.
        Assert.All((await told).GroupBy(k => k.Key), key => Assert.Equal(Enumerable.Range(0, 10).Select(n => $"{n}"), key.Select(k => k.Value)));

        await Parallel.ForAsync(0, 100, async (i, ct) =>
            await _client.Grains.CallAsync<CounterValue>("counter", $"c{i % 10}", new CounterAdd { Amount = 1 }, ct));
        for (var i = 0; i < 10; i++) Assert.Equal(30, (await _client.Grains.CallAsync<CounterValue>("counter", $"c{i}", new CounterGet())).Value);
        Assert.True(await change);
        Assert.Equal(("n1", MemberState.Unreachable), (watch.Current.Name, watch.Current.Current));

        Task WriteAsync(int from, int to) => Parallel.ForAsync(0, 8, async (key, ct) =>
        {
            for (var n = from; n < to; n++) await _client.Kv.PutAsync($"watched/{key}", Encoding.UTF8.GetBytes($"{n}"), ct);
        });
    }

    [Fact]
    public async Task An_unknown_kind_is_named_with_those_that_exist()
    {
        var failed = await Assert.ThrowsAsync<NotExecutedException>(() => _client.Grains.CallAsync<CounterValue>("cart", "x", new CounterGet()));
        Assert.Equal(ErrorCode.UnknownKind, failed.Code);
        Assert.Contains("counter", failed.Message, StringComparison.Ordinal);
    }
}
