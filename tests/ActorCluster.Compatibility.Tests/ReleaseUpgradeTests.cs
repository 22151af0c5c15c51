using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Membership;
using ActorCluster.Testing.Checkouts;
using ActorCluster.Testing.Commands;
using ActorCluster.Testing.Odometers;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Replaces the libraries of a cluster of the last release while the application stays the same.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class ReleaseUpgradeTests(ITestOutputHelper output) : IDisposable
{
    const int Version = 6;

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact(FullSuite.Variable)]
    public Task A_0_8_cluster_upgrades_node_by_node_under_load_and_then_repeats_no_checkout() =>
        UpgradeAsync("0.8.0", capability: 11);

    async Task UpgradeAsync(string releaseVersion, uint capability)
    {
        var release = await Checkout.BuildReleaseAsync(releaseVersion);
        var released = await release.BuildAsync(Version, _directory);
        var upgraded = await Checkout.Current.BuildAsync(Version, _directory);
        var operationsPerStep = Environment.GetEnvironmentVariable("ROLLOUTS") is null ? 100 : 200;
        await using var cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output) { OperationsPerStep = operationsPerStep };
        await cluster.StartAsync(released);
        var client = await cluster.StartLoadAsync(released);
        using var odometers = StartBusyReaders(cluster);

        // A node can return to the release as long as the capability level has not risen.
        await cluster.DeployAsync(0, upgraded);
        await cluster.DeployAsync(0, released);

        await cluster.DeployAsync(0, upgraded);
        await cluster.DeployAsync(1, upgraded);
        Assert.Equal(capability, (await cluster.Admin.MembersAsync()).Capability);
        await cluster.DeployAsync(2, upgraded);
        await Eventually.HoldsAsync(
            ApplicationCluster.Timeout,
            async () => (await cluster.Admin.MembersAsync()).Capability == Capabilities.Current ? null : "the capability level did not rise");
        await cluster.DeployAsync(0, upgraded);

        await odometers.WaitForReadsAsync(OdometerLoad.InFlight);
        await odometers.StopAsync();
        output.WriteLine(odometers.Summary);
        odometers.AssertNoFailure();

        var result = await Reconciliation.VerifyAsync(cluster, client, await client.StopLoadAsync());
        output.WriteLine(result.Summary);
        Assert.Empty(result.DeadLetters);
        await KillDuringCheckoutsAsync(cluster, upgraded);
        LoanMethods.AssertServed(result, "Checkout", "SentCheckout");

        // Both versions give a reentrant call at least a second. Only an unplanned election, on a busy machine, can interrupt one earlier.
        Assert.InRange(result.Failures.Count(attempt => attempt.FailedAfter < TimeSpan.FromSeconds(1)), 0, 1);
    }

    /// <summary>Reads from a client of this version and from the grains of all nodes, which are busy enough to confirm their own reads.</summary>
    static OdometerLoad StartBusyReaders(ApplicationCluster cluster)
    {
        var load = new OdometerLoad();
        var interval = TimeSpan.FromMilliseconds(100);
        load.StartWriter(cluster.Client);
        load.StartReader("the client", OdometerLoad.ReaderOf(cluster.Client), interval: interval);
        load.StartReader(
            "the nodes",
            (identity, number) => cluster.Client.Odometer($"reader-{number % 10}").ReadOther(identity, OdometerLoad.InFlight),
            workers: 2,
            interval);
        return load;
    }

    /// <summary>Kills nodes until an unstable checkout has run again.</summary>
    async Task KillDuringCheckoutsAsync(ApplicationCluster cluster, string assembly)
    {
        const int MostKills = 9;
        var load = new CheckoutLoad(cluster.Client);
        for (var kill = 1; kill <= MostKills && !load.Results.Any(result => result.IsRejectedRepeat); kill++)
        {
            // Only the checkouts that are in flight at the kill run again, so the others would only slow the restart.
            var node = kill % ApplicationCluster.Size;
            await load.RunAsync(() => cluster.KillAsync(node));
            await cluster.RestartAsync(node, assembly);
        }

        var results = load.Results;
        output.WriteLine($"After the upgrade: {CheckoutLoad.Summarize(results)}");
        await load.VerifyAsync();
        CheckoutLoad.AssertNone("stable checkouts have failed", results.Where(result => result is { Basket.IsStable: true, Failure: not null }));
        Assert.Contains(results, result => result.IsRejectedRepeat);
    }
}
