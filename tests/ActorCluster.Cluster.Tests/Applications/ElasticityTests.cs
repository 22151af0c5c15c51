using ActorCluster.Client;
using ActorCluster.Protocol;

namespace ActorCluster.Cluster.Tests.Applications;

public sealed class ElasticityTests
{
    [Fact]
    public async Task WithoutNodes_CallsWaitAndDeliveriesStayStored_AndBothAreCounted()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (node, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await client.Tally("reminded").AddAfter(1500);
        await node.StopAsync();
        await UntilAsync(() => cluster.Catalog().Nodes.Count == 0);

        var call = client.Tally("called").Add();
        var impatient = await cluster.ConnectAsync(timeout: TimeSpan.FromMilliseconds(500));
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => impatient.Tally("called").Add());
        Assert.Contains("no node that has kind 'tally' is available", failure.Message, StringComparison.Ordinal);
        await UntilAsync(() => client.Admin.DeploymentAsync(), report => report.Applications.Any(a => a is { Name: "shop", Waiting: 2 }));
        Assert.False(call.IsCompleted);

        await cluster.AddShopAsync();
        Assert.Equal(1, await call);
        await UntilAsync(async () => await client.Tally("reminded").Count() == 1);
    }

    [Fact]
    public async Task WithoutNodes_GrainsCanBeInspected_AndAreNotReportedAsUnserved()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (node, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await client.Tally("t").Add();
        await node.StopAsync();
        await UntilAsync(() => cluster.Catalog().Nodes.Count == 0);

        var details = await client.Repair.InspectAsync("tally", "t");
        Assert.Contains("1", details.StateJson, StringComparison.Ordinal);
        Assert.Contains("tally", details.StateError, StringComparison.Ordinal);
        Assert.Empty((await client.Admin.DeploymentAsync()).Unserved);

        await client.Admin.RemoveApplicationAsync("shop");
        await UntilAsync(() => client.Admin.DeploymentAsync(), report => report.Unserved is [{ Kind: "tally", Grains: 1 }]);
    }

    [Fact]
    public async Task TheStatesOfStartingActivationsCountTowardTheMemoryOfANewNode()
    {
        const int Length = 400_000;
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (first, client) = (await cluster.AddShopAsync(kinds: kinds => kinds.Add<PageGrain>("page")), await cluster.ConnectAsync());
        await client.Page("p").Write(new string('x', Length));
        await first.StopAsync();

        var (countedBytes, second) = (0L, (ClusterNode?)null);
        second = await cluster.AddShopAsync(kinds: kinds => kinds.Add("page", () =>
        {
            countedBytes = second?.Memory.Questions.Used ?? 0;
            return new PageGrain();
        }));

        Assert.Equal(Length, await client.Page("p").Length());
        Assert.InRange(countedBytes, Length, 2 * Length);
    }

    [Fact]
    public async Task ReplacingNodesUnderLoadFailsNoCall_AndRepeatsNone()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var (node, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        using var stop = new CancellationTokenSource();
        var callers = Enumerable.Range(0, 16).Select(async number =>
        {
            var count = 0;
            while (!stop.IsCancellationRequested) Assert.Equal(++count, await client.Tally($"t{number}").Add());
        }).ToArray();

        for (var i = 0; i < 4; i++)
        {
            await UntilAsync(() => node.Runtime.Activations == 16 || callers.Any(caller => caller.IsCompleted));
            var next = await cluster.AddShopAsync();
            await node.PrepareStopAsync();
            await node.StopAsync();
            node = next;
        }

        await stop.CancelAsync();
        await Task.WhenAll(callers);
    }

    [Fact]
    public async Task ANewNodeTakesOverLoad()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (busy, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await CallAllAsync();
        Assert.Equal(20, busy.Runtime.Activations);

        var added = await cluster.AddShopAsync();
        await UntilAsync(async () => await CallAllAsync() && added.Runtime.Activations >= 3);

        async Task<bool> CallAllAsync() => (await Task.WhenAll(Enumerable.Range(0, 20).Select(n => client.Tally($"t{n}").Add()))).Length > 0;
    }

    [Fact]
    public async Task TheKindsOfAnApplicationOutlastARestartOfTheStorage_UntilAnOperatorRemovesIt()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (node, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        await client.Tally("t").Add();
        var conflict = await Assert.ThrowsAnyAsync<ClusterRequestException>(() => client.Admin.RemoveApplicationAsync("shop"));
        Assert.Equal(ErrorCode.Conflict, conflict.Code);
        await node.StopAsync();
        await cluster.Nodes[0].StopAsync();
        await cluster.StartNodeAsync(0);
        await UntilAsync(() => cluster.Catalog().Recorded.Count == 1);

        client = await cluster.ConnectAsync();
        Assert.Equal(1u, (await client.Admin.RemoveApplicationAsync("shop")).Builds);
        await UntilAsync(() => cluster.Catalog().Recorded.Count == 0);
        var unknown = await Assert.ThrowsAnyAsync<ClusterRequestException>(() => client.Tally("t").Add());
        Assert.Equal(ErrorCode.UnknownKind, unknown.Code);

        await cluster.AddShopAsync();
        Assert.Equal(2, await client.Tally("t").Add());
    }
}
