using ActorCluster.Processes.Tests.Fixture;

namespace ActorCluster.Processes.Tests;

public sealed class TimeZoneTests
{
    /// <summary>Minimal container images have no tzdata. .NET looks for it in the directory that TZDIR names.</summary>
    [Fact]
    public async Task A_node_without_time_zones_warns_at_startup_and_serves()
    {
        using var cluster = await new ProcessClusterBuilder(Partitions: 1)
        {
            Nodes = 1,
            Configure = settings => settings with { Within = ["env", $"TZDIR={settings.DataDirectory}"] },
        }.StartAsync();

        await cluster.Nodes[0].LineAsync("n1 has no IANA time zones");
    }
}
