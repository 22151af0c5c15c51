using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Client;
using ActorCluster.Hosting;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Protocol.Membership;
using ActorCluster.Web.Admin;

namespace ActorCluster.Cli.Tests;

/// <summary>A cluster of three, of which n3 reports a level that is too low, serves no data until an operator has removed n3.</summary>
public sealed class UpgradeGateTests : IAsyncLifetime
{
    const string Problem = "these members are too old: n3";
    const string Remedy = "actorctl remove n3 --reason TEXT";

    readonly InProcessCluster _cluster = new(new ClusterBuilder(3).Partitions(2).DefaultTimeouts().Options(options => options.Removal = "manual")
        .Node(2, node => node.Options(options => options.Membership = options.Membership with { Capability = Capabilities.Oldest - 1 })));

    CommandLine Ctl => new(_cluster.Address);

    public async Task InitializeAsync()
    {
        for (var number = 0; number < 3; number++) await _cluster.StartNodeAsync(number);
        await Task.WhenAll(_cluster.Nodes.Select(node => node.Membership.Joined)).WaitAsync(WaitTimeout);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task Every_report_names_the_old_member_and_its_removal_opens_the_gate()
    {
        var node = _cluster.Nodes[0];
        AssertNamesRemedyOnce(string.Join('\n', await UntilAsync(() => Task.FromResult(node.Warnings), warnings => warnings.Any(IsOfGate))));
        var health = new NodeHealth(node.Name, new NodeOperations(node)).Report();
        Assert.Contains(health.Reasons, IsOfGate);
        AssertNamesRemedyOnce(string.Join('\n', [.. health.Reasons, .. health.Broken, .. health.Warnings]));
        foreach (var command in new[] { "status", "doctor" })
            AssertNamesRemedyOnce((await UntilAsync(() => Ctl.RunAsync(command, "--json"), result => result.Code == ActorCtl.NotWell)).Output);

        await AssertServesNoDataAsync(node);

        await _cluster.Nodes[2].StopAsync();
        await UntilAsync(() => Ctl.RunAsync("remove", "n3", "--reason", "lost"), result => result.Code == ActorCtl.Done);

        await Task.WhenAll(_cluster.Nodes[..2].Select(survivor => survivor.Joined)).WaitAsync(WaitTimeout);
        await UntilAsync(() => Ctl.RunAsync("kv", "put", "key", "value"), result => result.Code == ActorCtl.Done);
        await UntilAsync(() => node.Partitions().Partitions_.All(partition => partition.ReplicaNames.Order().SequenceEqual(["n1", "n2"])));
        await UntilAsync(() => !node.Warnings.Any(IsOfGate));
        Assert.Equal(MemberState.Removed, node.Membership.Current.FindCalled("n3")!.State);
    }

    static bool IsOfGate(string text) => text.Contains(Problem, StringComparison.Ordinal);

    static void AssertNamesRemedyOnce(string text) => Assert.True(text.Split(Problem).Length == 2 && text.Split(Remedy).Length == 2, text);

    async Task AssertServesNoDataAsync(ClusterNode node)
    {
        var failure = (await node.Kv.ExecuteAsync("key", new KvRequest { Put = new KvPut { Key = "key" } }, Soon)).Failure;
        Assert.Equal(OutcomeKind.NotExecuted, failure.Outcome);
        AssertNamesRemedyOnce(failure.Message);

        // On a busy machine, an attempt can time out before the node has responded.
        foreach (var command in new[] { "kv put key value", "token create shop --role reader" })
            await UntilAsync(() => Ctl.RunAsync(command.Split(' ')), result => result.Code == ActorCtl.Failed && IsOfGate(result.Errors));
        await UntilAsync(
            () => Assert.ThrowsAsync<NotExecutedException>(
                () => ActorClusterClient.ConnectAsync([_cluster.Address], new() { RequestTimeout = TimeSpan.FromSeconds(2) })),
            rejection => IsOfGate(rejection.Message));

        Assert.DoesNotContain(_cluster.Nodes, each => each.Joined.IsCompleted);
        Assert.All(_cluster.Nodes, each => Assert.Equal(GroupId.Coordinator, Assert.Single(each.Groups).Id));
    }
}
