using ActorCluster.Raft.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Proto.Cluster;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>The hosts of one application, which form a cluster and keep their disks when they restart.</summary>
public class Hosts(int count, Action<IServiceCollection> register) : SharedCluster(Describe(count).Hosted(register))
{
    /// <summary>Sets the registrations that precede <c>AddActorCluster</c>.</summary>
    public Action<IServiceCollection> Before { init => Builder = Builder.HostedAfter(value); }

    public Action<ActorClusterOptions> Configure { init => Builder = Builder.Options(value); }

    public IHost this[int number] => HostOf(Nodes[number]);

    public Cluster[] Clusters => [.. Running.Select(node => node.Cluster)];

    public static string[] Identities(string prefix, int count = 12) => [.. Enumerable.Range(0, count).Select(i => $"{prefix}-{i}")];

    public Task StartAsync() => StartAsync(this);

    /// <summary>Waits until every running node knows the others, and, if none is missing, leads its share of the partitions.</summary>
    public Task BalancedAsync() => UntilAsync(() => Running is var nodes && nodes.All(node =>
        node.Cluster.MemberList.GetAllMembers().Length == nodes.Length
        && (nodes.Length < Nodes.Count || node.Keyspace.Led.Count() == node.Keyspace.Map!.Partitions.Count / Nodes.Count)));

    protected override Task PrepareAsync() => BalancedAsync();

    static ClusterBuilder Describe(int count)
    {
        InMemoryFileSystem[] disks = [.. Enumerable.Range(0, count).Select(_ => new InMemoryFileSystem())];
        return new ClusterBuilder(count).Partitions(6).EachNode((number, node) => node.Files(disks[number])).Options(node =>
        {
            (node.DataDirectory, node.StopDelay) = ("data", TimeSpan.Zero);
            node.Grains = node.Grains with { ActivationTimeout = WaitTimeout }; // An actor waits for its next leader for this long.
        });
    }
}
