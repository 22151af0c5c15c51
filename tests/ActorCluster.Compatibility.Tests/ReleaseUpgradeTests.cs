using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Membership;
using ActorCluster.Testing.Checkouts;
using ActorCluster.Testing.Commands;
using Application;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Replaces the libraries of a cluster of a release while the application stays the same.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class ReleaseUpgradeTests(ITestOutputHelper output) : IDisposable
{
    static readonly string[] BranchMethods = ["Block", "Callback", "Deposit", "Key", "Reentrant", "Stream", "Topic", "Transaction"];
    static readonly string[] LoanMethods = [.. BranchMethods, "InMemory", "KeyedTopic", "Placed", "Workflow"];

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-upgrade-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact("ROLLOUTS")]
    public async Task A_0_2_cluster_upgrades_node_by_node_under_load_from_a_0_2_client_without_a_failed_call()
    {
        var result = await UpgradeAsync("0.2.0", capability: 5, version: 1, operationsPerStep: 150);
        Assert.Empty(result.Failures.Select(attempt => attempt.Error));
    }

    [LongFact("ROLLOUTS")]
    public async Task A_0_3_cluster_upgrades_node_by_node_under_transactions_callbacks_topics_streams_and_reentrant_calls()
    {
        var result = await UpgradeAsync("0.3.0", capability: 6, version: 3, operationsPerStep: 100);
        AssertServed(result, BranchMethods);
    }

    [LongFact(FullSuite.Variable)]
    public Task A_0_7_cluster_upgrades_node_by_node_under_load_and_then_repeats_no_checkout() =>
        UpgradeWithCheckoutsAsync("0.7.0", capability: 10);

    [LongFact("ROLLOUTS")]
    public Task A_0_6_cluster_upgrades_node_by_node_under_load_and_then_repeats_no_checkout() =>
        UpgradeWithCheckoutsAsync("0.6.0", capability: 9);

    [LongFact("ROLLOUTS")]
    public Task A_0_5_cluster_upgrades_node_by_node_under_load_and_then_repeats_no_checkout() =>
        UpgradeWithCheckoutsAsync("0.5.0", capability: 8);

    [LongFact("ROLLOUTS")]
    public async Task A_0_4_cluster_upgrades_node_by_node_also_under_workflows_keyed_topics_and_placed_and_in_memory_grains()
    {
        var result = await UpgradeAsync("0.4.0", capability: 7, version: 4, operationsPerStep: 100);
        AssertServed(result, LoanMethods);
    }

    [LongFact("ROLLOUTS")]
    public async Task A_0_4_cluster_upgrades_and_migrates_to_application_nodes_and_back_under_load()
    {
        var release = await Checkout.BuildReleaseAsync("0.4.0");
        var released = release.Install(await release.CompileAsync(version: 4, Folder("compiled-by-release")), Folder("released"));
        var upgraded = await Checkout.Current.BuildAsync(version: 4, _directory);
        await using var cluster = new ApplicationCluster(Folder("data"), output) { OperationsPerStep = 100 };
        await cluster.StartAsync(released);
        var client = await cluster.StartLoadAsync(released);
        await DeployToAllAsync(upgraded);
        await AwaitCurrentCapabilityAsync(cluster);

        await cluster.StartApplicationNodeAsync("a1", upgraded);
        await cluster.StartApplicationNodeAsync("a2", upgraded);
        await DeployToAllAsync(Checkout.Current.StandaloneNode);
        await cluster.WaitForGuestsAsync("a1", "a2");
        var accounts = (await cluster.Admin.DeploymentAsync()).Kinds.Single(kind => kind.Kind == "account");
        Assert.Equal(["a1", "a2"], accounts.Nodes.Order());

        await DeployToAllAsync(upgraded);
        await cluster.StopApplicationNodeAsync("a1");
        await cluster.StopApplicationNodeAsync("a2");
        await cluster.WaitForGuestsAsync();

        var result = await Reconciliation.VerifyAsync(cluster, client, await client.StopLoadAsync());
        output.WriteLine(result.Summary);
        Assert.Empty(result.DeadLetters);
        AssertServed(result, LoanMethods);

        async Task DeployToAllAsync(string assembly)
        {
            for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, assembly);
        }
    }

    [LongFact("ROLLOUTS")]
    public async Task G12_A_0_4_cluster_upgrades_under_nested_calls_and_then_repeats_none()
    {
        var release = await Checkout.BuildReleaseAsync("0.4.0");
        var compiled = await release.CompileAsync(version: 5, Folder("compiled"));
        var (released, upgraded) = (release.Install(compiled, Folder("released")), Checkout.Current.Install(compiled, Folder("upgraded")));
        await using var cluster = new ApplicationCluster(Folder("data"), output) { OperationsPerStep = 100 };
        await cluster.StartAsync(released);
        var client = await cluster.StartLoadAsync(released);
        for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, upgraded);
        await AwaitCurrentCapabilityAsync(cluster);
        var during = await client.StopLoadAsync();

        client = await cluster.StartLoadAsync(released);
        for (var node = 0; node < ApplicationCluster.Size; node++)
        {
            await cluster.KillAndRestartAsync(node, upgraded);
            await cluster.DeployAsync(node, upgraded);
        }

        var after = await client.StopLoadAsync();
        var effects = (await client.ReadEffectsAsync()).CountBy(effect => effect.Operation).ToDictionary();
        output.WriteLine($"{during.Count} operations during the upgrade, {during.Count(IsRepeated)} of them twice; {after.Count} after it");
        Assert.DoesNotContain(during, attempt => attempt.Receipt is null);
        Assert.DoesNotContain(during.Concat(after), attempt => attempt.Receipt is not null && !effects.ContainsKey(attempt.Operation));

        // A node of the release still repeats the calls of a handler that its stop interrupts.
        Assert.DoesNotContain(after, IsRepeated);

        bool IsRepeated(Attempt attempt) => effects.GetValueOrDefault(attempt.Operation) > 1;
    }

    static Task AwaitCurrentCapabilityAsync(ApplicationCluster cluster) => Eventually.HoldsAsync(
        ApplicationCluster.Timeout,
        async () => (await cluster.Admin.MembersAsync()).Capability == Capabilities.Current ? null : "the capability level did not rise");

    static void AssertServed(Reconciliation result, string[] methods)
    {
        // A handover may interrupt a reentrant call between its segments (docs/guides/grain-failures.md).
        var failures = result.Failures.Where(attempt => attempt is not { Method: "Reentrant", Code: "Interrupted" });
        Reconciliation.AssertNone(failures.Select(attempt => ($"{attempt.Method} failed", (object)attempt)));
        Assert.InRange(result.Failures.Count(), 0, result.Attempts.Count(attempt => attempt.Method == "Reentrant") / 5);
        Assert.Equal(methods.Order(), result.Attempts.Select(attempt => attempt.Method).Distinct().Order());
    }

    async Task UpgradeWithCheckoutsAsync(string releaseVersion, uint capability)
    {
        var operationsPerStep = Environment.GetEnvironmentVariable("ROLLOUTS") is null ? 100 : 200;
        var result = await UpgradeAsync(releaseVersion, capability, version: 6, operationsPerStep, afterward: KillDuringCheckoutsAsync);
        AssertServed(result, [.. LoanMethods, "Checkout", "SentCheckout"]);

        // Both versions give a reentrant call at least a second. Only an unplanned election, on a busy machine, can interrupt one earlier.
        Assert.InRange(result.Failures.Count(attempt => attempt.FailedAfter < TimeSpan.FromSeconds(1)), 0, 1);
    }

    /// <summary>Kills nodes until an unstable checkout has run again, which 0.5.0 would have paid twice.</summary>
    async Task KillDuringCheckoutsAsync(ApplicationCluster cluster, string assembly)
    {
        const int MostKills = 9;
        var load = new CheckoutLoad(cluster.Client);
        var results = await load.RunAsync(async () =>
        {
            for (var kill = 0; kill < MostKills && !load.Results.Any(result => result.IsRejectedRepeat); kill++)
            {
                await cluster.KillAndRestartAsync((kill + 1) % ApplicationCluster.Size, assembly);
                await load.ProgressAsync();
            }
        });
        output.WriteLine($"After the upgrade: {CheckoutLoad.Summarize(results)}");
        await load.VerifyAsync();
        CheckoutLoad.AssertNone("stable checkouts have failed", results.Where(result => result is { Basket.IsStable: true, Failure: not null }));
        Assert.Contains(results, result => result.IsRejectedRepeat);
    }

    async Task<Reconciliation> UpgradeAsync(
        string releaseVersion, uint capability, int version, int operationsPerStep, Func<ApplicationCluster, string, Task>? afterward = null)
    {
        var release = await Checkout.BuildReleaseAsync(releaseVersion);
        var compiledByRelease = await release.CompileAsync(version, Folder("compiled-by-release"));
        var released = release.Install(compiledByRelease, Folder("released"));
        var newLibraries = Checkout.Current.Install(compiledByRelease, Folder("new-libraries"));
        var recompiled = Checkout.Current.Install(await Checkout.Current.CompileAsync(version, Folder("compiled")), Folder("recompiled"));

        await using var cluster = new ApplicationCluster(Folder("data"), output) { OperationsPerStep = operationsPerStep };
        await cluster.StartAsync(released);
        var client = await cluster.StartLoadAsync(released);

        // A node can return to the release as long as the capability level has not risen.
        await cluster.DeployAsync(0, recompiled);
        await cluster.DeployAsync(0, released);

        // Grains that the release's generator compiled run on the new libraries, together with recompiled grains and a node of the release.
        await cluster.DeployAsync(0, newLibraries);
        await cluster.DeployAsync(1, recompiled);
        Assert.Equal(capability, (await cluster.Admin.MembersAsync()).Capability);
        await cluster.DeployAsync(2, recompiled);
        await AwaitCurrentCapabilityAsync(cluster);
        await cluster.DeployAsync(0, recompiled);

        var result = await Reconciliation.VerifyAsync(cluster, client, await client.StopLoadAsync());
        output.WriteLine(result.Summary);
        Assert.Empty(result.DeadLetters);
        if (afterward is not null) await afterward(cluster, recompiled);
        return result;
    }

    string Folder(string name) => Path.Combine(_directory, name);
}
