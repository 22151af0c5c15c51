using ActorCluster.Membership;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Cluster.Tests.Joining;

/// <summary>Grows a cluster that began as one node with <c>Expect</c> 1 and itself as the only seed, and has stored a key.</summary>
static class Growth
{
    public const string Value = "stored";

    const string Key = "key";

    /// <summary>A node stops listening when it hears from a member, so only a test that fails waits this long.</summary>
    static readonly FormingTiming Timing = new(LookMs: 60_000);

    /// <summary>Gets the first node, which forms its cluster at once.</summary>
    public static ClusterBuilder FirstNode => new ClusterBuilder().Partitions(1).Setup(setup => setup with { FormsAtOnce = true })
        .Options(options => options.Membership = options.Membership with { Quarantine = TimeSpan.FromSeconds(1), Forming = Timing });

    /// <summary>Makes an empty node listen for members first, as it does outside of tests.</summary>
    public static ClusterBuilder Listening(ClusterBuilder node) => node.Setup(setup => setup with { FormsAtOnce = false });

    /// <summary>Stores the key, adds nodes up to a number, and returns the cluster's ID.</summary>
    public static async Task<string> GrowAsync(this InProcessCluster cluster, int nodes)
    {
        var id = cluster.Node.Membership.ClusterId;
        await WriteAsync(cluster.Node, Value);
        for (var number = 1; number < nodes; number++) await cluster.StartNodeAsync(number);
        await Task.WhenAll(cluster.Nodes.Select(node => node.Joined)).WaitAsync(Soon);
        foreach (var node in cluster.Nodes)
        {
            await node.KnowsAsync(members => members.Members.Values.Count(m => m.State == MemberState.Up) == nodes
                && members.Partitions!.Partitions.All(p => p.Replicas.Count == nodes && p.Holders.Count == 0));
            if (nodes >= 3) await UntilAsync(() => node.Groups.Count(g => g.Status.Voters.Count == nodes) == 2 && IsCaughtUp(node));
        }

        return id;

        bool IsCaughtUp(ClusterNode node) => node.Groups.All(own =>
            cluster.Nodes.SelectMany(n => n.Groups).All(other => other.Id != own.Id || other.Status.LastIndex == own.Status.CommitIndex));
    }

    public static async Task WriteAsync(ClusterNode node, string value) =>
        Assert.Null((await node.Kv.ExecuteAsync(Key, new() { Put = new() { Key = Key, Value = ByteString.CopyFromUtf8(value) } }, Soon)).Failure);

    public static async Task<string> ReadAsync(ClusterNode node) =>
        (await node.Kv.ExecuteAsync(Key, new() { Get = new() { Key = Key } }, Soon)).Value.ToStringUtf8();
}
