using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>A cluster that began as one node with <c>Expect</c> 1 and itself as the only seed, and has stored a key.</summary>
sealed class GrownCluster : IAsyncDisposable
{
    public const string Value = "stored";

    const string Key = "key";

    static readonly TimeSpan Quarantine = TimeSpan.FromSeconds(1);

    /// <summary>A node stops listening when it hears from a member, so only a test that fails waits this long.</summary>
    static readonly FormingTiming Timing = new(LookMs: 60_000);

    InProcessCluster _cluster = null!;
    bool _listens;

    public InProcessCluster Cluster => _cluster;

    public List<ClusterNode> Nodes => _cluster.Nodes;

    public string Id { get; private set; } = "";

    public static async Task<GrownCluster> StartAsync(int nodes)
    {
        var grown = new GrownCluster();
        var cluster = grown._cluster = await InProcessCluster.StartAsync(
            1,
            configure: options => options.Membership = options.Membership with { Partitions = 1, Quarantine = Quarantine, Forming = Timing },
            setup: (_, setup) => setup with { FormsAtOnce = !grown._listens });
        grown.Id = cluster.Nodes[0].Membership.ClusterId;
        await WriteAsync(cluster.Nodes[0], Value);
        for (var i = 1; i < nodes; i++) cluster.Nodes.Add(await cluster.StartNodeAsync(i));
        await Task.WhenAll(cluster.Nodes.Select(node => node.Joined)).WaitAsync(Soon);
        foreach (var node in cluster.Nodes)
        {
            await InProcessCluster.KnowsAsync(node, members => members.Members.Values.Count(m => m.State == MemberState.Up) == nodes
                && members.Partitions!.Partitions.All(p => p.Replicas.Count == nodes && p.Holders.Count == 0));
            if (nodes >= 3) await UntilAsync(() => node.Groups.Count(g => g.Status.Voters.Count == nodes) == 2 && IsCaughtUp(node));
        }

        return grown;

        bool IsCaughtUp(ClusterNode node) => node.Groups.All(own =>
            cluster.Nodes.SelectMany(n => n.Groups).All(other => other.Id != own.Id || other.Status.LastIndex == own.Status.CommitIndex));
    }

    /// <summary>Starts a node again.</summary>
    /// <param name="number">The zero-based node number.</param>
    /// <param name="listens">Whether an empty node first listens for members, as it does outside of tests.</param>
    public async Task<ClusterNode> StartAgainAsync(int number, bool listens = true)
    {
        _listens = listens;
        return Nodes[number] = await _cluster.StartNodeAsync(number);
    }

    public static async Task WriteAsync(ClusterNode node, string value) =>
        Assert.Null((await node.Kv.ExecuteAsync(Key, new() { Put = new() { Key = Key, Value = ByteString.CopyFromUtf8(value) } }, Soon)).Failure);

    public static async Task<string> ReadAsync(ClusterNode node) =>
        (await node.Kv.ExecuteAsync(Key, new() { Get = new() { Key = Key } }, Soon)).Value.ToStringUtf8();

    public ValueTask DisposeAsync() => _cluster.DisposeAsync();
}
