using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Protocol.Grains;
using ActorCluster.Testing.Commands;
using Application;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>Deploys version 2 of an application (Application/Version2 lists its changes) while clients of both versions call it.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class ApplicationRolloutTests(ITestOutputHelper output) : IDisposable
{
    /// <summary>The calls that fail while no node has their version: a parameter renamed without an attribute, a new kind, a new method.</summary>
    static readonly string[] IncompatibleCalls = ["Adjust", "Audit", "Reward"];

    /// <summary>The send and the reminder that cannot pass between the versions: each has a parameter renamed without an attribute.</summary>
    static readonly string[] IncompatibleMessages = ["Correct", "Expire"];

    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-rollout-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task G10_A_canary_a_rollout_a_rollback_and_a_roll_forward_lose_nothing_that_was_acknowledged()
    {
        // The canary must outlast GrainOptions.DeadLetterAfter (60 s by default), so a shorter run shortens both.
        var canary = TimeSpan.FromSeconds(Sweep.Size("CANARY_SECONDS", usual: 15, large: 90));
        var version1 = await Checkout.Current.BuildAsync(1, _directory);
        var version2 = await Checkout.Current.BuildAsync(2, _directory);
        await using var cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output, $"--Grains:DeadLetterAfter={canary * 2 / 3}");
        await cluster.StartAsync(version1);
        var oldClient = await cluster.StartLoadAsync(version1);

        await cluster.DeployAsync(0, version2);
        var newClient = await cluster.StartLoadAsync(version2);
        await Task.Delay(canary);
        List<Attempt>[] duringCanary = [await oldClient.ReadAttemptsAsync(), await newClient.ReadAttemptsAsync()];

        for (var node = 1; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, version2);
        for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, version1);
        for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, version2);

        List<Attempt> attempts = [.. await oldClient.StopLoadAsync(), .. await newClient.StopLoadAsync()];
        Assert.Empty((await Reconciliation.VerifyAsync(cluster, newClient, attempts, mayWait: IncompatibleMessages)).DeadLetters);

        // Version 2 cannot execute the incompatible reminders of version 1. They wait visibly, until the operator limits the wait.
        await Eventually.HoldsAsync(ApplicationCluster.Timeout, async () =>
        {
            var delayed = await cluster.ReadDelayedAsync();
            var methods = delayed.Where(d => d.Reason == DelayReason.AwaitsDeployment).Select(d => d.MessageType.Split('/')[^1]);
            return methods.Contains("Expire") ? null : $"the delayed deliveries are {string.Join(", ", delayed)}";
        });
        for (var node = 0; node < ApplicationCluster.Size; node++) await cluster.DeployAsync(node, version2, "--Grains:MaxDeploymentWait=00:00:01");

        var result = await Reconciliation.VerifyAsync(cluster, newClient, attempts);
        output.WriteLine(result.Summary);
        Reconciliation.AssertNone(result.Failures.Where(a => !IncompatibleCalls.Contains(a.Method)).Select(a => ($"{a.Method} failed", (object)a)));
        Assert.Contains(result.DeadLetters, letter => letter.Name == "Expire");
        Assert.All(result.DeadLetters, letter => Assert.Contains(letter.Name, IncompatibleMessages));

        // The run must have exercised calls between the versions, rejections, and writes by version 1 to state that holds the new properties.
        Assert.All(duringCanary, client => Assert.Equal([1, 2], client.Select(a => a.Receipt?.Version ?? 0).Except([0]).Order()));
        Assert.Contains(result.Failures, attempt => attempt is { Method: "Adjust", IsNotExecuted: true });
        Assert.Contains(attempts.GroupBy(attempt => Operations.AccountOf(attempt.Operation)), IsWrittenByVersion1AfterVersion2);
    }

    [LongFact("ROLLOUTS")]
    public async Task A_canary_among_application_nodes_serves_its_new_methods_and_a_kill_of_either_version_fails_no_call()
    {
        var version1 = await Checkout.Current.BuildAsync(1, _directory);
        var version2 = await Checkout.Current.BuildAsync(2, _directory);
        await using var cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output) { OperationsPerStep = 100 };
        await cluster.StartAsync(Checkout.Current.StandaloneNode);
        await cluster.StartApplicationNodeAsync("a1", version1);
        await cluster.StartApplicationNodeAsync("a2", version1);
        var oldClient = await cluster.StartLoadAsync(version1);
        await cluster.StartApplicationNodeAsync("canary", version2);
        var newClient = await cluster.StartLoadAsync(version2);
        await cluster.WaitForGuestsAsync("a1", "a2", "canary");

        cluster.KillApplicationNode("a1");
        await cluster.WaitForProgressAsync();
        cluster.KillApplicationNode("canary");
        await cluster.StartApplicationNodeAsync("canary", version2);

        // Version 1 must execute its own messages before it stops. It keeps the new properties, but only version 2 can show them.
        List<Attempt> attempts = [.. await oldClient.StopLoadAsync(), .. await newClient.StopLoadAsync()];
        await Reconciliation.VerifyAsync(cluster, newClient, attempts, mayWait: ["Fee", "Bonuses", "Visits"]);
        await cluster.StopApplicationNodeAsync("a2");

        var result = await Reconciliation.VerifyAsync(cluster, newClient, attempts);
        output.WriteLine(result.Summary);
        Reconciliation.AssertNone(result.Failures.Select(attempt => ($"{attempt.Method} failed", (object)attempt)));
        Assert.Empty(result.DeadLetters);
        Assert.Superset(IncompatibleCalls.ToHashSet(), result.Attempts.Select(attempt => attempt.Method).ToHashSet());
        Assert.Equal([1, 2], result.Attempts.Select(attempt => attempt.Receipt!.Version).Except([0]).Order());
    }

    static bool IsWrittenByVersion1AfterVersion2(IEnumerable<Attempt> account) =>
        account.Select(attempt => attempt.Receipt).OfType<Receipt>().OrderBy(r => r.Position).SkipWhile(r => r.Version != 2).Any(r => r.Version == 1);
}
