using ActorCluster.Protocol.Admin;

namespace ActorCluster.Cluster.Tests.Transfer;

/// <summary>Exports and imports continue while partitions and members change.</summary>
public sealed class ClusterChangeTests
{
    [Fact]
    public async Task Splits_and_merges_lose_and_repeat_nothing()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).DefaultShutdown().Kinds(kinds => kinds.Add<ShelfGrain>("shelf"))
            .StartAsync();
        await using var client = await cluster.ConnectAsync(node: 0);
        await using var admin = await cluster.ConnectAsync(node: 0);
        await client.FillAsync("a");
        var text = await client.ExportAsync("shelf") + Lines.Many("shelf", 4000);
        await client.Shelf("a").Delete();
        var split = new ChangePartition { SplitAt = Protocol.StableHash.Of("a") }; // The staged items move to the new partition.
        var merge = new ChangePartition { MergeNext = true };

        var input = new PausingStream(text, 900_000, () => ChangeAsync(split));
        Assert.Equal(4001, (await client.Transfer.ImportAsync("shelf", input, new() { SinglePass = true })).Created);
        Assert.Equal(text, await client.ExportAsync("shelf", new PausingStream("", 1, () => ChangeAsync(merge))));
        Assert.Equal(text, await client.ExportAsync("shelf", new PausingStream("", 1, () => ChangeAsync(split))));

        // The client does not know of this split, so its batches hold grains of both halves.
        await ChangeAsync(new ChangePartition());
        Assert.Equal(4001, (await client.ImportAsync("shelf", text, Lines.Replace)).Replaced);
        Assert.Equal(text, await client.ExportAsync("shelf"));
        Assert.Equal(800, await client.Shelf("a").Boxes());

        async Task ChangeAsync(ChangePartition change)
        {
            var version = (await admin.Admin.ChangePartitionAsync(change, Soon)).MapVersion;
            await cluster.Nodes[0].KnowsAsync(members => members.Partitions is { } map && map.Version > version
                && map.Partitions.All(partition => partition is { CarriedBy: 0, Holders.Count: 0, TakesNext: false }));
        }
    }

    [Fact]
    public async Task An_import_survives_a_stopped_node_and_leaders_that_lack_the_kind()
    {
        await using var cluster = await new ClusterBuilder(3).Node(0, node => node.Kinds(kinds => kinds.Add<ShelfGrain>("shelf")))
            .StartAsync();
        await using var client = await cluster.ConnectAsync(node: 0);
        var text = Lines.Many("shelf", 8000);
        var input = new PausingStream(text, text.Length - 70_000, () => cluster.Nodes[2].DisposeAsync().AsTask());

        Assert.Equal(8000, (await client.Transfer.ImportAsync("shelf", input, new() { SinglePass = true })).Created);

        Assert.True(input.HasPaused);
        Assert.Equal(text, await client.ExportAsync("shelf"));
    }
}
