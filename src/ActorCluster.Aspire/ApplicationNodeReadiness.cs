using System.Net.Http.Json;
using Aspire.Hosting.ApplicationModel;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace Aspire.Hosting;

/// <summary>
/// Checks whether an application node is attached to every storage node that responds. It queries the storage nodes, because a project can map its
/// own probes to any path or omit them.
/// </summary>
/// <param name="name">The name of the application node.</param>
/// <param name="storage">The HTTP endpoints of the storage nodes.</param>
sealed class ApplicationNodeReadiness(string name, IReadOnlyList<EndpointReference> storage) : IHealthCheck
{
    static readonly HttpClient Http = new(new SocketsHttpHandler { UseProxy = false }) { Timeout = TimeSpan.FromSeconds(5) };

    public async Task<HealthCheckResult> CheckHealthAsync(HealthCheckContext context, CancellationToken cancellationToken = default)
    {
        var responses = await Task.WhenAll(storage.Select(node => ReadAsync(node, cancellationToken))).ConfigureAwait(false);
        var reports = responses.OfType<Report>().ToList();
        if (reports.Count == 0) return HealthCheckResult.Unhealthy("no storage node serves /v1/deployment");
        return reports.TrueForAll(report => report.Nodes.Contains(new Node(name, IsApplicationNode: true, IsDraining: false)))
            ? HealthCheckResult.Healthy()
            : HealthCheckResult.Unhealthy("the node is not attached to all storage nodes");
    }

    static async Task<Report?> ReadAsync(EndpointReference node, CancellationToken ct)
    {
        try
        {
            return await Http.GetFromJsonAsync<Report>($"{node.Url}/v1/deployment", ct).ConfigureAwait(false);
        }
        catch (Exception e) when (e is HttpRequestException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return null;
        }
    }

    sealed record Report(IReadOnlyList<Node> Nodes);

    sealed record Node(string Name, bool IsApplicationNode, bool IsDraining);
}
