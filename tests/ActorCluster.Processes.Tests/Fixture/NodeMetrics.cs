using System.Globalization;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>The samples that some nodes have served at <c>/metrics</c> at one time.</summary>
sealed class NodeMetrics(Dictionary<NodeProcess, string[]> lines)
{
    public static async Task<NodeMetrics> ReadAsync(IEnumerable<NodeProcess> nodes)
    {
        var lines = new Dictionary<NodeProcess, string[]>();
        foreach (var node in nodes) lines.Add(node, (await node.Http.MetricsAsync()).Split('\n'));
        return new(lines);
    }

    /// <summary>Sums a node's samples of a metric that have all of some labels, such as <c>kind="cart"</c>.</summary>
    public double Of(NodeProcess node, string metric, params string[] labels) => lines[node]
        .Where(line => line.StartsWith(metric + "{", StringComparison.Ordinal))
        .Where(line => labels.All(label => line.Contains(label, StringComparison.Ordinal)))
        .Sum(line => double.Parse(line[(line.LastIndexOf('}') + 1)..].Trim().Split(' ')[0], CultureInfo.InvariantCulture));

    /// <summary>Returns a lower bound for how much a metric has grown on all nodes, because a restart resets it.</summary>
    public double Since(NodeMetrics earlier, string metric, params string[] labels) =>
        lines.Keys.Sum(node => Math.Max(0, Of(node, metric, labels) - earlier.Of(node, metric, labels)));
}
