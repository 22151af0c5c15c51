using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Admin;
using ActorCluster.Testing.Claims;
using ActorCluster.Workflows;

namespace ActorCluster.Processes.Tests;

/// <summary>Runs WORKFLOWS workflows on real processes, a fifth of them during each kind of disturbance.</summary>
public sealed class WorkflowFaultTests : IDisposable
{
    const string Variable = "WORKFLOWS";

    static readonly ParallelOptions Callers = new() { MaxDegreeOfParallelism = 16 };

    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-claims-").FullName;
    readonly int _perPhase = Sweep.Setting(Variable, 0) / 5;
    int _started;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongFact(Variable)]
    public async Task Workflows_finish_through_kills_splits_a_deployment_and_a_rollback_and_in_a_restored_backup()
    {
        var backup = new BackupFolder(Path.Combine(_folder, "backup"));
        using (var cluster = await ClusterOf(partitions: 3, version: 1).StartAsync())
        {
            await using var client = await cluster.ConnectAsync();
            await RunPhaseAsync<Claim>(client, node => KillAsync(cluster, cluster.Nodes[node]));
            await RunPhaseAsync<Claim>(client, partition => SplitAsync(client, partition));
            await RunPhaseAsync<Claim>(client, node => DeployAsync(cluster, cluster.Nodes[node], version: 2));
            await RunPhaseAsync<AuditedClaim>(client, node => KillAsync(cluster, cluster.Nodes[node]));
            await RunPhaseAsync<Claim>(client, node => DeployAsync(cluster, cluster.Nodes[node], version: 1));

            // The instances of version 2 that the rollback has left behind finish on a canary.
            await client.Backups.TakeAsync(backup);
            await DeployAsync(cluster, cluster.Nodes[0], version: 2);
            await FinishAsync(client);
        }

        using var target = await (ClusterOf(partitions: 2, version: 2) with { Nodes = 1 }).StartAsync();
        await using var restored = await target.ConnectAsync();
        await restored.Backups.RestoreAsync(backup);
        await FinishAsync(restored);
    }

    static ProcessClusterBuilder ClusterOf(int partitions, int version) =>
        new(partitions, ArgumentsOf(version)) { SnapshotEntries = 10_000, Program = typeof(Claim).Assembly.Location };

    static string[] ArgumentsOf(int version) => ["--claims", $"{version}", "--application-version", $"{version}.0"];

    static bool IsSignaledEarly(int claim) => claim % 4 > 0;

    static Task SignalAsync(IGrainCaller grains, int claim) => grains.Workflow<Claim>($"{claim}").SignalAsync(new Testing.Claims.Verdict(7 * claim));

    static Task KillAsync(ProcessCluster cluster, NodeProcess node)
    {
        cluster.Kill(node);
        return cluster.RestartAsync(node);
    }

    static Task DeployAsync(ProcessCluster cluster, NodeProcess node, int version) =>
        cluster.DeployAsync(node, node.Settings with { More = ArgumentsOf(version) });

    static async Task SplitAsync(ActorClusterClient client, int partition)
    {
        var split = new ChangePartition { Partition = (uint)partition, SplitAt = 0 };
        await UntilAsync(() => Record.ExceptionAsync(() => client.Admin.ChangePartitionAsync(split)), error => error is null);
        await UntilAsync(() => client.Admin.PartitionsAsync(), map => map.Partitions_.Count >= 4 + partition);
    }

    /// <summary>Starts a quarter of the phase's workflows, and another quarter during each of three disturbances.</summary>
    async Task RunPhaseAsync<TClaim>(IGrainCaller grains, Func<int, Task> disturb) where TClaim : Claim
    {
        await StartQuarterAsync();
        for (var round = 0; round < 3; round++) await Task.WhenAll(StartQuarterAsync(), disturb(round));

        Task StartQuarterAsync() => Parallel.ForAsync(_started, _started += _perPhase / 4, Callers, async (claim, ct) =>
        {
            await grains.Workflow<TClaim>($"{claim}").StartAsync(claim, ct);
            if (IsSignaledEarly(claim)) await SignalAsync(grains, claim);
        });
    }

    async Task FinishAsync(IGrainCaller grains)
    {
        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(10));
        var claims = Enumerable.Range(0, _started).ToArray();
        var results = new int[_started][];
        await Parallel.ForEachAsync(claims.Where(claim => !IsSignaledEarly(claim)), Callers, (claim, _) => new(SignalAsync(grains, claim)));
        await Parallel.ForEachAsync(claims, Callers, async (claim, _) =>
        {
            // Awaiting the result would wake an interrupted instance, which must also finish without a caller.
            var run = grains.Workflow<Claim>($"{claim}");
            while ((await run.GetInfoAsync(deadline.Token)).Status == WorkflowStatus.Running) await Task.Delay(200, deadline.Token);
            results[claim] = await run.GetResultAsync(deadline.Token);
        });

        var registers = await Task.WhenAll(Enumerable.Range(0, Claim.Registers).Select(number => grains.ClaimRegister($"{number}").Claims()));
        Assert.Equal(claims, registers.SelectMany(register => register).Order());
        Assert.All(claims, claim => Assert.Equal([claim, registers[claim % Claim.Registers].IndexOf(claim), 7 * claim], results[claim]));
    }
}
