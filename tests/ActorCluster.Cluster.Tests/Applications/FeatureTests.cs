using ActorCluster.Protocol;
using ActorCluster.Testing.Observers;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Cluster.Tests.Applications;

/// <summary>Each grain feature on application nodes, whose storage nodes lack its code.</summary>
public sealed class FeatureTests
{
    [Fact]
    public async Task StateAndCollectionsOutlastAllApplicationNodes()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var client = await cluster.ConnectAsync();
        var first = await cluster.AddShopAsync();
        foreach (var value in (long[])[1, 2, 3]) await first.Grains.Purse("p0").Append(value);
        await client.Purse("p0").Add(5);
        await first.StopAsync();

        var second = await cluster.AddShopAsync();
        Assert.Equal("1 2 3", string.Join(' ', await second.Grains.Purse("p0").Values()));
        Assert.Equal(105, await client.Purse("p0").Balance());
        Assert.All(cluster.Nodes, node => Assert.Equal(3, node.Members().Members_.Count));
    }

    [Fact]
    public async Task TransactionsSpanApplicationNodes_AndIndexesFollowThem()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();
        var (first, second, client) = (await cluster.AddShopAsync(), await cluster.AddShopAsync(), await cluster.ConnectAsync());
        string[] payees = [.. Enumerable.Range(1, 8).Select(number => $"p{number}")];
        await client.Purse("p0").PayEach(payees, 10);
        await Assert.ThrowsAsync<OverdrawnException>(() => first.Grains.Purse("p0").PayEach(payees, 10));
        foreach (var caller in (IGrainCaller[])[second.Grains, client])
        {
            await caller.RunTransactionAsync(async () =>
            {
                await caller.Purse("p1").Add(-10);
                await caller.Purse("p0").Add(10);
            });
        }

        Assert.Equal(40, await client.Purse("p0").Balance());
        var rich = await UntilAsync(() => CountRichAsync(second.Grains), count => count is not null);
        Assert.Equal(7, rich);
        var poor = await client.Query<PurseState>("purse").Where(purse => purse.Balance < 100).ToListAsync();
        Assert.Equal([("p0", 40), ("p1", 90)], poor.Select(purse => (purse.Identity, purse.State.Balance)).Order());
        Assert.InRange(await client.ListGrains("purse").Active().CountAsync(), 1, 9);

        static async Task<long?> CountRichAsync(IGrainCaller caller)
        {
            try
            {
                return await caller.Query<PurseState>("purse").Where(purse => purse.Balance > 100).CountAsync();
            }
            catch (RequestFailedException e) when (e.Message.Contains("retry later", StringComparison.Ordinal))
            {
                return null;
            }
        }
    }

    [Fact]
    public async Task OperatorsExportImportInspectAndFilterStates()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var client = await cluster.ConnectAsync();
        await cluster.AddShopAsync();
        await client.Tally("t").Add();
        using var file = new MemoryStream();
        await client.Transfer.ExportAsync("tally", file);
        await client.Tally("t").Add();

        file.Position = 0;
        var imported = await client.Transfer.ImportAsync("tally", file, new GrainImportOptions { Existing = ExistingGrains.Replace });

        Assert.Equal(1, imported.Replaced);
        Assert.Equal(1, await client.Tally("t").Count());
        Assert.Equal("", (await client.Repair.InspectAsync("tally", "t")).StateError);
        Assert.Equal(1, await client.Query<TallyState>("tally").AllowScan().Where(tally => tally.Count == 1).CountAsync());
    }

    [Fact]
    public async Task StreamsWorkersAndKeysWork()
    {
        await using var cluster = await new ClusterBuilder().StartAsync();
        var (node, client) = (await cluster.AddShopAsync(), await cluster.ConnectAsync());
        foreach (var caller in (IGrainCaller[])[node.Grains, client])
        {
            Assert.Equal(Enumerable.Range(1, 300), await caller.Tally("t").CountTo(300).ToListAsync());
            Assert.Equal(42, await caller.Doubler("any").Twice(21));
        }

        await node.Kv.AddAsync("key", 2);
        Assert.Equal(5, await client.Kv.AddAsync("key", 3));
    }

    [Fact]
    public async Task AnInMemoryGrainOutlastsItsLeader()
    {
        await using var cluster = await new ClusterBuilder(3).StartAsync();

        // A busy machine can exceed the default time for which a grain waits for its next leader. Simulations test with that default.
        var node = await cluster.AddShopAsync(options => options.Grains = options.Grains with { ActivationTimeout = WaitTimeout });
        var lobbies = Enumerable.Range(0, 16).Select(number => node.Grains.Lobby($"l{number}")).ToList();
        foreach (var lobby in lobbies) Assert.Equal(1, await lobby.Enter());
        for (var i = 0; i < 3; i++)
        {
            await cluster.Nodes[i].StopAsync();
            await cluster.StartNodeAsync(i);
            await UntilAsync(() => cluster.Nodes[i].Runtime.Hosts.Catalog.Applications.Nodes.Count == 1);
            foreach (var lobby in lobbies) Assert.Equal(i + 2, await lobby.Enter());
        }
    }

    [Fact]
    public async Task ObserversOfEveryProcessAreNotifiedInOrder_AndAScaleInCausesNoGap()
    {
        await using var cluster = await new ClusterBuilder(2).StartAsync();
        var host = await cluster.AddShopAsync();
        var (other, client) = (await cluster.AddShopAsync(kinds: _ => { }), await cluster.ConnectAsync());
        BulletinReader[] readers = [new(), new(), new()];
        var bulletin = client.Bulletin("b");
        await bulletin.Watch([readers[0].On(other.Grains), readers[1].On(client), readers[2].On(cluster.Nodes[0].Grains)]);
        for (var i = 0; i < 50; i++) await bulletin.Post();
        await UntilAsync(() => readers.All(reader => reader.Numbers.Count == 50));

        await cluster.AddShopAsync();
        await host.StopAsync();
        for (var i = 0; i < 50; i++) await bulletin.Post();
        await UntilAsync(() => readers.All(reader => reader.Numbers.Count == 100));
        Assert.All(readers, reader => Assert.Equal(Enumerable.Range(1, 100), reader.Numbers));
        Assert.All(readers, reader => Assert.Equal(0, reader.Gaps));

        await client.DisposeAsync();
        await UntilAsync(async () => await other.Grains.Bulletin("b").Post() > 0 && await other.Grains.Bulletin("b").Readers() == 2);
    }
}
