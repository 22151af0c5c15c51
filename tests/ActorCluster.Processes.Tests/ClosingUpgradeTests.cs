using ActorCluster.Client;
using ActorCluster.Compatibility.Tests.Fixture;
using ActorCluster.Membership;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Remoting.Tests.Tls;

namespace ActorCluster.Processes.Tests;

/// <summary>Clusters of 0.8.0 upgrade node by node under load, with the steps of the security guide.</summary>
public sealed class ClosingUpgradeTests : IDisposable
{
    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-closing-");
    int _written;

    string Secret => Path.Combine(_directory.FullName, "secret");

    public void Dispose() => _directory.Delete(recursive: true);

    [LongFact(FullSuite.Variable)]
    public async Task An_open_cluster_becomes_a_closed_one_without_a_failed_call()
    {
        using var cluster = await StartReleaseAsync([]);
        await ActorCtlProcess.SucceedAsync("secret", _directory.FullName);
        string[] closed = ["--cluster-secret", Secret];

        // Without Insecure, the node refuses, and can return to the release.
        var first = cluster.Nodes[0];
        var released = first.Settings;
        await cluster.StopAsync(first);
        first.Move(released with { NodeDll = null, More = closed });
        first.Start();
        Assert.Equal(2, await first.EndAsync());
        Assert.Contains("Add Insecure=true", first.Log(), StringComparison.Ordinal);
        await cluster.DeployAsync(first, released);

        string[] asOperator = ["--seeds", first.Settings.Address, "--token-file", Secret, "--timeout", "60"];
        await using (var anonymous = await ConnectAsync(cluster, new()))
        {
            await RollUnderLoadAsync(cluster, anonymous, [.. closed, "--insecure", "true"]);
            await cluster.EventuallyAsync(async () => await ActorCtlProcess.RunAsync(["doctor", .. asOperator]) is var (_, report, _)
                && string.Concat(report.Where(char.IsAsciiLetterOrDigit)).Contains("minutes127001", StringComparison.Ordinal) ? null : report);
        }

        var token = (await ActorCtlProcess.SucceedAsync(["token", "create", "shop", "--role", "writer", .. asOperator])).Trim();
        await using var client = await ConnectAsync(cluster, new() { Token = token });
        await RollUnderLoadAsync(cluster, client, closed, token);

        Assert.Contains('.', token);
        Assert.Equal(ErrorCode.UnknownCaller, (await Assert.ThrowsAsync<NotExecutedException>(() => ConnectAsync(cluster, new()))).Code);
        var sum = await ActorCtlProcess.SucceedAsync(["grain", "call", "counter", "a", "CounterAdd", """{"amount":7}""", .. asOperator]);
        Assert.Contains("7", sum);
    }

    [LongFact(FullSuite.Variable)]
    public Task A_cluster_with_tokens_upgrades_with_its_settings_unchanged() => UpgradeClosedAsync("--cluster-secret", Secret, "--tokens", "true");

    [LongFact("ROLLOUTS")]
    public Task A_cluster_with_only_a_secret_upgrades_with_its_settings_unchanged() => UpgradeClosedAsync("--cluster-secret", Secret);

    [LongFact("ROLLOUTS")]
    public async Task A_cluster_with_mutual_TLS_upgrades_with_its_settings_unchanged()
    {
        var authority = new TestAuthority("the cluster");
        var own = authority.Write(Path.Combine(_directory.FullName, "node"), authority.Sign("node"));
        string[] settings = ["--tls-certificate", own.Certificate, "--tls-key", own.Key, "--tls-authority", own.Authority];
        using var cluster = await StartReleaseAsync(settings);
        var files = authority.Write(Path.Combine(_directory.FullName, "client"), authority.SignForClientsOnly("client"));
        await using var client = await ConnectAsync(cluster, new() { Tls = files });

        await RollUnderLoadAsync(cluster, client, settings);
    }

    async Task UpgradeClosedAsync(params string[] settings)
    {
        await File.WriteAllTextAsync(Secret, TestSecret.Text);
        using var cluster = await StartReleaseAsync(settings, TestSecret.Text);

        string token;
        await using (var first = await ConnectAsync(cluster, new() { Token = TestSecret.Text }))
            token = await first.Access.CreateAsync("me", AccessRole.Operator);
        await using var client = await ConnectAsync(cluster, new() { Token = token });

        // A node that has lost its directory knows no member, and gets snapshots from the release.
        cluster.Kill(cluster.Nodes[0]);
        cluster.Nodes[0].Wipe();
        await RollUnderLoadAsync(cluster, client, settings, token);
    }

    static async Task<ProcessCluster> StartReleaseAsync(string[] settings, string? token = null)
    {
        var release = await Checkout.BuildReleaseAsync("0.8.0");
        return await new ProcessClusterBuilder(Partitions: 2, settings)
        {
            SnapshotEntries = 20,
            Configure = node => node with { NodeDll = release.StandaloneNode, Token = token },
        }.StartAsync();
    }

    static Task<ActorClusterClient> ConnectAsync(ProcessCluster cluster, ActorClusterClientOptions options) =>
        ActorClusterClient.ConnectAsync(cluster.Addresses, options with { RequestTimeout = ProcessCluster.Patience });

    /// <summary>Restarts each node with this build, while a client writes one key after another. A failed call fails the test.</summary>
    async Task RollUnderLoadAsync(ProcessCluster cluster, ActorClusterClient client, string[] settings, string? token = null)
    {
        var starting = Task.CompletedTask;
        var rolling = Task.Run(async () =>
        {
            foreach (var node in cluster.Nodes)
            {
                if (node.IsRunning) Assert.Equal(0, await cluster.StopAsync(node));
                await (starting = cluster.DeployAsync(node, node.Settings with { NodeDll = null, More = settings, Token = token }));
                await cluster.EventuallyAsync(async () => (await client.Admin.PartitionsAsync()).Partitions_.All(
                    info => info.UnderWay.Length == 0 && info.Partition.Replicas.Count == cluster.Nodes.Count) ? null : "a replica is missing");
            }

            await cluster.EventuallyAsync(
                async () => (await client.Admin.MembersAsync()).Capability == Capabilities.Current ? null : "the level has not risen");
        });
        while (!rolling.IsCompleted)
        {
            await client.Kv.PutAsync($"load/{_written++}", new byte[1], Soon);

            // Most of the time, a node only starts its runtime.
            await Task.Delay(starting.IsCompleted ? 10 : 100);
        }

        await rolling;
        Assert.Equal(_written, await client.Kv.ScanAsync(new() { Prefix = "load/" }).CountAsync());
    }
}
