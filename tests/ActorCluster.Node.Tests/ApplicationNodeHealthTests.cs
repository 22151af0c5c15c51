using System.Text.Json;
using ActorCluster.Protocol.Deployments;

namespace ActorCluster.Node.Tests;

/// <summary>Tests the application nodes in the health report of a storage node.</summary>
public class ApplicationNodeHealthTests
{
    [Theory]
    [InlineData("/health")]
    [InlineData("/health/cluster")]
    public async Task The_report_counts_all_nodes_and_lists_the_busiest(string path)
    {
        var cluster = new KnownCluster();
        await using var server = ServedApi.Of(new InMemoryKv(1), cluster);
        await server.StartAsync(default);
        using var http = new HttpClient { BaseAddress = server.Addresses[0] };
        Assert.False(JsonElement.Parse(await http.GetStringAsync(path)).TryGetProperty("applicationNodes", out _));

        cluster.Attached.AddRange(Enumerable.Range(0, 999).Select(i => new DeployedNode { Name = $"app{i}", CpuPercent = 10 }));
        cluster.Attached.Add(
            new() { Name = "full", Application = "shop", Version = "2", Guests = 7, CpuPercent = 3, MemoryPercent = 90, IsDraining = true });
        var nodes = JsonElement.Parse(await http.GetStringAsync(path)).GetProperty("applicationNodes");
        Assert.Equal((1000, 20), (nodes.GetProperty("count").GetInt32(), nodes.GetProperty("busiest").GetArrayLength()));
        Assert.Equal(
            """{"name":"full","application":"shop","version":"2","activations":7,"cpuPercent":3,"memoryPercent":90,"draining":true}""",
            nodes.GetProperty("busiest")[0].GetRawText());
    }
}
