using System.Text.Json.Serialization;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Cli.Health;

/// <summary>An application of application nodes in the JSON output of <c>status</c> and <c>doctor</c>.</summary>
/// <param name="Name">The name of the application.</param>
/// <param name="Waiting">The number of grains for which a call or a delivery has recently found no node.</param>
/// <param name="Nodes">Its application nodes.</param>
sealed record ApplicationJson(string Name, uint Waiting, IReadOnlyList<ApplicationJson.Node> Nodes)
{
    /// <summary>Returns the applications that have application nodes or have scaled to zero, or null if there are none.</summary>
    public static ApplicationJson[]? Of(DeploymentReport report)
    {
        var nodes = report.Nodes.Where(node => node.IsApplicationNode).ToLookup(
            node => node.Application,
            node => new Node(node.Name, node.Version, node.Zone, node.Guests, node.CpuPercent, node.MemoryPercent, node.IsDraining)
            {
                Impairment = node.Impairment.Length > 0 ? node.Impairment : null,
            },
            StringComparer.Ordinal);
        var applications = report.Applications.Where(DeploymentFindings.UsesApplicationNodes)
            .Select(application => new ApplicationJson(application.Name, application.Waiting, [.. nodes[application.Name]]))
            .ToArray();
        return applications.Length > 0 ? applications : null;
    }

    public sealed record Node(string Name, string Version, string Zone, uint Activations, uint CpuPercent, uint MemoryPercent, bool Draining)
    {
        /// <summary>Gets why the node is impaired, or null while it is fit.</summary>
        [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)]
        public string? Impairment { get; init; }
    }
}
