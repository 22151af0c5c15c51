using ActorCluster.Compatibility.Tests.Fixture;
using Application;
using Xunit.Abstractions;

namespace ActorCluster.Compatibility.Tests;

/// <summary>One deployment is enough for a new feature: its callers can start as soon as the first node has it.</summary>
[Collection(nameof(ApplicationCluster))]
public sealed class NewFeatureRolloutTests(ITestOutputHelper output) : IDisposable
{
    readonly string _directory = Directory.CreateTempSubdirectory("actorcluster-feature-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [LongFact("ROLLOUTS")]
    public async Task A_new_kind_and_a_new_method_are_used_from_the_first_new_node_on_without_a_failed_call()
    {
        var (version1, version2) = (await Checkout.Current.BuildAsync(1, _directory), await Checkout.Current.BuildAsync(2, _directory));
        await using var cluster = new ApplicationCluster(Path.Combine(_directory, "data"), output) { OperationsPerStep = 100 };
        await cluster.StartAsync(version1);
        var oldClient = await cluster.StartLoadAsync(version1);

        await cluster.DeployAsync(0, version2, "--ActorCluster:ApplicationVersion=2");
        var newClient = await cluster.StartLoadAsync(version2);
        var canary = await cluster.Admin.DeploymentAsync();
        Assert.Equal("rolling out 2: 1 of 3 nodes", Assert.Single(canary.Applications).Summary);
        Assert.True(canary.Nodes[0].Guests > 0, "no grain has moved to the canary");
        Assert.Superset(new HashSet<string> { "Audit", "Reward" }, (await newClient.ReadAttemptsAsync()).Select(a => a.Method).ToHashSet());

        await cluster.DeployAsync(1, version2, "--ActorCluster:ApplicationVersion=2");
        // Version 2 has renamed a parameter of Adjust, so the old client needs a node of version 1.
        var oldAttempts = await oldClient.StopLoadAsync();
        await cluster.DeployAsync(2, version2, "--ActorCluster:ApplicationVersion=2");
        List<Attempt> attempts = [.. oldAttempts, .. await newClient.StopLoadAsync()];

        var result = await Reconciliation.VerifyAsync(cluster, newClient, attempts, mayWait: ["Correct", "Expire"]);
        output.WriteLine(result.Summary);
        Assert.Empty(result.Failures.Select(attempt => attempt.Error));
        Assert.Empty(result.DeadLetters);

        // Every grain has just been read, and each one runs on its leader again.
        var after = await cluster.Admin.DeploymentAsync();
        Assert.Equal(("2 on 3 nodes", 0), (Assert.Single(after.Applications).Summary, after.Nodes.Sum(node => node.Guests)));
    }
}
