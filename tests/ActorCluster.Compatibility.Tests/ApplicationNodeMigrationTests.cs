using ActorCluster.Compatibility.Tests.Fixture;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Moves an application from the members of a cluster to application nodes.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class ApplicationNodeMigrationTests(ITestOutputHelper output) : IDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-migration-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact("ROLLOUTS")]
    public async Task A_cluster_migrates_to_application_nodes_and_back_under_load()
    {
        var application = await Checkout.Current.BuildAsync(version: 4, _directory);
        await using var cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output) { OperationsPerStep = 100 };
        await cluster.StartAsync(application);
        var client = await cluster.StartLoadAsync(application);

        await cluster.StartApplicationNodeAsync("a1", application);
        await cluster.StartApplicationNodeAsync("a2", application);
        await DeployToAllAsync(Checkout.Current.StandaloneNode);
        await cluster.WaitForGuestsAsync("a1", "a2");
        var accounts = (await cluster.Admin.DeploymentAsync()).Kinds.Single(kind => kind.Kind == "account");
        Assert.Equal(["a1", "a2"], accounts.Nodes.Order());

        await DeployToAllAsync(application);
        await cluster.StopApplicationNodeAsync("a1");
        await cluster.StopApplicationNodeAsync("a2");
        await cluster.WaitForGuestsAsync();

        var result = await Reconciliation.VerifyAsync(cluster, client, await client.StopLoadAsync());
        output.WriteLine(result.Summary);
        Assert.Empty(result.DeadLetters);
        LoanMethods.AssertServed(result);

        async Task DeployToAllAsync(string assembly)
        {
            for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, assembly);
        }
    }
}
