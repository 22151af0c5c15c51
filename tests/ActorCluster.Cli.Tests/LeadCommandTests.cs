using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Cli.Tests;

/// <summary>Tests that <c>actorctl partitions lead</c> succeeds only if the node leads.</summary>
public sealed class LeadCommandTests
{
    [Fact]
    public async Task The_node_leads_when_the_command_ends_and_a_stopped_node_is_rejected()
    {
        await using var cluster = await new ClusterBuilder(3).Partitions(3).StartAsync();
        var (node, actorctl) = (cluster.Nodes[0], new CommandLine(cluster.Addresses[0]));
        await UntilAsync(() => node.Partitions().Partitions_ is [_, { LeaderName: not "" }, _]);
        var chosen = node.Partitions().Partitions_[1].LeaderName == "n2" ? "n1" : "n2";

        var led = await UntilAsync(() => actorctl.RunAsync("partitions", "lead", "1", "--on", chosen), result => result.Code == ActorCtl.Done);

        Assert.Contains(chosen, cluster.Nodes.Select(each => each.Partitions().Partitions_[1].LeaderName));
        Assert.Equal($"{chosen} leads partition 1.\n", led.Output);

        await cluster.Nodes[2].DisposeAsync();
        foreach (var other in cluster.Nodes[..2])
            await other.KnowsAsync(members => members.FindCalled("n3")!.State != MemberState.Up);
        var rejected = await actorctl.RunAsync("partitions", "lead", "1", "--on", "n3");
        Assert.Equal(ActorCtl.Failed, rejected.Code);
        Assert.Contains("n3 cannot lead partition 1", rejected.Errors, StringComparison.Ordinal);
    }
}
