using ActorCluster.Client;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>An application node that is not ready, or that an operator has drained, gives its work to the others.</summary>
public sealed class ReadinessTests
{
    const int Grains = 12;

    volatile bool _isDatabaseUp;

    [Fact]
    public async Task ANodeThatFailsItsHealthCheckGetsNoGrains_UnlessNoOtherNodeIsLeft()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (fit, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        var unready = await cluster.StartApplicationNodeAsync(
            node => node.Shop().DefaultTimeouts().Hosted(AddHealthChecks).Options(options => options.Name = "unready"));
        const string Warning = "the application node unready is impaired: it fails the health check 'database'";
        await UntilAsync(() => cluster.Nodes[0].Warnings.Contains(Warning));

        await CallAllAsync(client);
        Assert.Equal(0, unready.Runtime.Activations);
        var reported = (await client.Admin.DeploymentAsync()).Nodes.Single(node => node.Name == "unready");
        Assert.Equal("it fails the health check 'database'", reported.Impairment);

        await fit.StopAsync();
        await CallAllAsync(client);
        Assert.Equal(Grains, unready.Runtime.Activations);

        _isDatabaseUp = true;
        await UntilAsync(() => cluster.Catalog().Nodes.Values.All(node => node.Impairment.Length == 0));
    }

    [Fact]
    public async Task AnOperatorDrainsANodeAndCancelsThat()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (drained, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await CallAllAsync(client);
        var other = await cluster.AddShopAsync();

        Assert.True((await client.Admin.DrainAsync(drained.Name)).IsApplicationNode);
        await UntilAsync(() => drained.Runtime.Activations == 0 && !drained.ApplicationHealth!.IsReady);
        await CallAllAsync(client);
        Assert.Equal(Grains, other.Runtime.Activations);

        await client.Admin.DrainAsync(drained.Name, stay: true);
        await UntilAsync(() => drained.ApplicationHealth!.IsReady && cluster.Catalog().Nodes.Values.All(node => !node.IsAvoided));
        Assert.Equal(ErrorCode.NotFound, (await Assert.ThrowsAnyAsync<ClusterRequestException>(() => client.Admin.DrainAsync("unknown"))).Code);
    }

    [Fact]
    public async Task StatelessWorkersCountAsActivations_SoThatAnAutoscalerKeepsTheirNode()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var node = await cluster.AddShopAsync();
        Assert.Equal(4, await node.Grains.Doubler("d").Twice(2));

        await UntilAsync(() => cluster.Catalog().Nodes.Values.Sum(attached => attached.Activations) == 1);
    }

    static Task CallAllAsync(ActorClusterClient client) => Task.WhenAll(Enumerable.Range(0, Grains).Select(n => client.Tally($"t{n}").Add()));

    void AddHealthChecks(IServiceCollection services) => services.AddHealthChecks()
        .AddActorCluster(tags: ["ready"])
        .AddCheck("database", () => _isDatabaseUp ? HealthCheckResult.Degraded() : HealthCheckResult.Unhealthy("Password=secret"), ["ready"])
        .AddCheck("reports", () => HealthCheckResult.Unhealthy());
}
