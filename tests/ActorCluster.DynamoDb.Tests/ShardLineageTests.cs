using System.Buffers.Text;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Tables.Values;

namespace ActorCluster.DynamoDb.Tests;

/// <summary>Reads a table's stream through splits and merges of its partitions.</summary>
public class ShardLineageTests
{
    const string Table = "events";

    [Fact]
    public async Task A_reader_that_follows_the_lineage_sees_each_change_once_and_in_order()
    {
        await using var node = await ShardedTables.StartAsync(partitions: 1);
        var arn = (await node.CreateTableAsync(Table, hasStream: true)).GetProperty("LatestStreamArn").GetString()!;
        var table = (await node.Node.Tables.ReadCatalogAsync(Table, default))!.Entry.Definition;
        var versions = new int[16];

        // The live reader starts with a shard id and an iterator in the format of release 0.2.0.
        var live = new ShardReader(node, arn);
        var root = $"shardId-{0:D20}-{(uint)StableHash.Of($"{table.Stream.Id}"):x8}";
        var nowMs = TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();
        live.Iterators[root] = Base64Url.EncodeToString(Encoding.UTF8.GetBytes($"{Table}/{table.Id}/{table.Stream.Id}/0/0/{nowMs}"));

        await WriteAsync();
        await Task.WhenAll(node.SplitAsync(0), WriteAsync(), live.CatchUpAsync());
        await WriteAsync();
        await node.SplitAsync(0);
        await WriteAsync(except: 2); // A partition that has stream records is not merged into its lower neighbor.
        await Task.WhenAll(node.MergeAsync(0), live.CatchUpAsync());
        await WriteAsync();
        await node.SplitAsync(1);
        await WriteAsync();

        var late = new ShardReader(node, arn);
        foreach (var reader in new[] { late, live })
        {
            await reader.CatchUpAsync();
            for (var key = 0; key < versions.Length; key++)
                Assert.Equal(Enumerable.Range(1, versions[key]), reader.Changes.Where(c => c.Key == $"{key}").Select(c => c.Version));
        }

        var shards = await late.ListAsync();
        Assert.Equal((8, 3), (shards.Count, shards.Count(s => s.End is null)));
        Assert.Equal(root, Assert.Single(shards, s => s.Parent is null).Id);
        Assert.All(shards, shard =>
        {
            Assert.InRange(shard.Id.Length, 28, 65);
            Assert.Equal(shard.End is null, live.Iterators[shard.Id] is not null);
            if (shard.Parent is not null) Assert.True(string.CompareOrdinal(shards.Single(s => s.Id == shard.Parent).End!, shard.Start) < 0);
            Assert.All(
                late.Changes.Where(c => c.Shard == shard.Id), c => Assert.InRange(c.Sequence, shard.Start, shard.End ?? "9", StringComparer.Ordinal));
        });
        Assert.Equal(shards.Where(s => s.Parent == root), await late.ListAsync(new { Type = "CHILD_SHARDS", ShardId = root }));

        async Task WriteAsync(uint? except = null)
        {
            for (var key = 0; key < versions.Length; key++)
            {
                if (await node.Node.Tables.FindAsync(table, Items.Of([new("pk", AttributeValues.Text($"{key}"))]), default) == except) continue;
                var item = new { pk = new { S = $"{key}" }, v = new { N = $"{++versions[key]}" } };
                await node.CallAsync("PutItem", new { TableName = Table, Item = item });
            }
        }
    }
}
