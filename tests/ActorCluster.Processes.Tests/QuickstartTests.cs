using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs the quick start as a new user does: three nodes, kill -9 halfway through, and every count must be exact.</summary>
public class QuickstartTests
{
    [Fact]
    public async Task B81_The_quick_start_counts_exactly_through_a_kill_and_exits()
    {
        var text = await Example.RunAsync("Quickstart", [], TimeSpan.FromMinutes(6));
        Assert.Contains("Unreachable", text, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"after\s+([\d,]+)\s+of\s+\1\s+messages", text);
    }
}
