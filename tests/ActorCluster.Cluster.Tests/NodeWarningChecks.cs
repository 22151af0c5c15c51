using ActorCluster.Hosting;
using ActorCluster.Web.Admin;

namespace ActorCluster.Cluster.Tests;

/// <summary>Waits for the warnings in a node's health report.</summary>
static class NodeWarningChecks
{
    public static Task WarnsAsync(this ClusterNode node, string text) => WaitAsync(node, text, isExpected: true);

    public static Task StopsWarningAsync(this ClusterNode node, string text) => WaitAsync(node, text, isExpected: false);

    static async Task WaitAsync(ClusterNode node, string text, bool isExpected)
    {
        var health = new NodeHealth(node.Name, new NodeOperations(node));
        await UntilAsync(
            () => health.Report().Warnings.Any(w => w.Contains(text, StringComparison.Ordinal)) == isExpected,
            () => $"'{text}' is {(isExpected ? "not" : "still")} among [{string.Join("; ", health.Report().Warnings)}]");
    }
}
