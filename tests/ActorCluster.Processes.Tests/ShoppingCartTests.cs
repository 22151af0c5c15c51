using ActorCluster.Testing.Commands;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs examples/ShoppingCart as a user does. The example checks its own results and exits with 1 if one is wrong.</summary>
public class ShoppingCartTests
{
    [Fact]
    public async Task Stock_plus_carts_stays_exact_when_a_node_is_killed()
    {
        var output = await Example.RunAsync("ShoppingCart", ["--steps", "20"], TimeSpan.FromMinutes(4));
        Assert.Contains("kill -9", output, StringComparison.Ordinal);
        Assert.Contains("Stock plus carts is exact for all 20 products", output, StringComparison.Ordinal);
    }
}
