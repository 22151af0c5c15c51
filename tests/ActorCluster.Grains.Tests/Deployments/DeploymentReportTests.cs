using System.Collections.Immutable;
using ActorCluster.Grains.Features.Deployments;
using ActorCluster.Grains.Hosting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Deployments;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Grains.Tests.Deployments;

/// <summary>Tests which of two versions a report shows as rolling out.</summary>
public sealed class DeploymentReportTests
{
    [Theory]
    [InlineData("2.0", "1.0", 300, "2.0")]
    [InlineData("1.10.0+abc", "1.9.0+def", 300, "1.10.0+abc")]
    [InlineData("10", "9", 300, "10")]
    [InlineData("9fe1", "3ab2", 300, "3ab2")]
    [InlineData("2.0", "1.0", 600_000, "1.0")]
    public void The_later_version_rolls_out_unless_both_started_together(string first, string second, ulong laterMs, string expected)
    {
        NodeBuild[] nodes = [NodeOf(1, first, 0), NodeOf(2, second, laterMs)];
        var members = nodes.ToImmutableSortedDictionary(
            node => node.Uid, node => new Member(node.Uid, new NodeInfo(), MemberState.Up, MemberState.Up, false, 1, 1, ""));
        var catalog = new BuildCatalog(MembershipSnapshot.Empty(nodes[0].Uid) with { Members = members }, nodes[0], nodes[1..]);
        var report = DeploymentReports.Of(catalog, new Dictionary<NodeUid, DeploymentReply>());
        Assert.Equal($"rolling out {expected}: 1 of 2 nodes", Assert.Single(report.Applications).Summary);
    }

    static NodeBuild NodeOf(ulong uid, string version, ulong startedMs) =>
        new(new NodeUid(uid), 1, startedMs, Build.Of(new ApplicationManifest { Name = "shop", Version = version }));
}
