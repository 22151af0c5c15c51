using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Tests;

/// <summary>Tests a cluster's tables through one of its nodes.</summary>
public class TableCallerTests
{
    [Fact]
    public async Task Items_are_written_and_read_wherever_they_live()
    {
        await using var cluster = await new ClusterBuilder(2).InMemory().StartAsync();
        var (tables, table) = (cluster.Nodes[0].Tables, Orders.Table());
        var orders = Enumerable.Range(1, 20).Select(n => Orders.Order($"customer {n}", n, "open")).ToArray();

        foreach (var order in orders) Assert.False((await tables.WriteAsync(table, [Orders.Put(order)], default)).Refused);
        var read = await cluster.Nodes[1].Tables.ReadAsync(table, [.. orders, Orders.Order("nobody", 1)], [], default);
        Assert.Equal([.. orders, null], read.Select(r => r.Found ? Item.Parser.ParseFrom(r.Item) : null));

        await Pages_are_complete(new TableRanges(tables), table, orders);
        await Transactions_reach_all_partitions(tables, table, orders);

        Assert.False(
            (await tables.ChangeCatalogAsync(new CatalogChange
            {
                Name = "orders",
                Entry = new CatalogEntry { Name = "orders", Definition = table },
            }, default)).Conflict);
        Assert.True(
            (await tables.ChangeCatalogAsync(new CatalogChange { Name = "orders", Entry = new CatalogEntry { Name = "orders" } }, default)).Conflict);
        Assert.Equal("orders", Assert.Single(await cluster.Nodes[1].Tables.ListCatalogAsync("", 10, default)).Entry.Name);
        await tables.DropAsync(table, default);
    }

    static async Task Transactions_reach_all_partitions(TableCaller tables, TableDefinition table, Item[] orders)
    {
        var closed = orders.Select(o => new TransactionWrite(table, Orders.Set(o, "state", "closed"))).ToArray();
        Assert.Equal(TransactionEnd.Committed, (await tables.Transactions.WriteAsync(closed, "close", default)).End);
        Assert.Equal(TransactionEnd.Repeated, (await tables.Transactions.WriteAsync(closed, "close", default)).End);
        Assert.Equal(TransactionEnd.TokenTaken, (await tables.Transactions.WriteAsync(closed[..5], "close", default)).End);

        var refused = await tables.Transactions.WriteAsync(
            [.. closed[1..], new(table, Orders.Put(Orders.Order("customer 1", 1), Orders.Missing("customer")))], "", default);
        Assert.Equal((TransactionEnd.Refused, WriteRefusal.ConditionFailed), (refused.End, refused.Items[^1].Refusal));

        var read = await tables.Transactions.ReadAsync([.. orders.Select(o => new TransactionRead(table, o, []))], default);
        Assert.All(read, r => Assert.Equal("closed", Item.Parser.ParseFrom(r.Item).Find("state")!.S));
    }

    /// <summary>For any page size, every item is returned once, and index items are in index order.</summary>
    static async Task Pages_are_complete(TableRanges ranges, TableDefinition table, Item[] orders)
    {
        var index = table.Indexes[0];
        foreach (var limit in new[] { 0, 1, 3, 20 })
        {
            var scanned = await ReadAllAsync(
                after => ranges.ScanAsync(table, null, 0, 1, new PageRequest { Limit = limit, After = after }, default),
                limit);
            Assert.Equal(orders.Length, scanned.Distinct().Count());
            Assert.Equal(orders.Length, scanned.Count);
            foreach (var backwards in new[] { false, true })
            {
                var page = new PageRequest { Limit = limit, Backwards = backwards };
                var open = await ReadAllAsync(
                    after => ranges.QueryAsync(
                        table,
                        index,
                        Orders.Order("", 0, "open"),
                        start => SortRange.Of(start, SortCondition.Greater, Orders.Number(5)),
                        page with { After = after },
                        default),
                    limit);
                var expected = orders.Where(o => o.Find("number")!.ToNumber().CompareTo(TableNumber.Parse("5")) > 0);
                Assert.Equal(backwards ? expected.Reverse() : expected, open);
            }
        }

        var segments = await Task.WhenAll(Enumerable.Range(0, 3).Select(s => ranges.ScanAsync(table, null, s, 3, new PageRequest(), default)));
        Assert.Equal(orders.Length, segments.Sum(s => s.Count));
    }

    static async Task<List<Item>> ReadAllAsync(Func<Item?, Task<TablePage>> read, int limit)
    {
        var items = new List<Item>();
        Item? after = null;
        do
        {
            var page = await read(after);
            Assert.True(page.Last is null || page.Scanned == limit, "a page that is not the last is full");
            items.AddRange(page.Items);
            after = page.Last;
        }
        while (after is not null);
        return items;
    }
}
