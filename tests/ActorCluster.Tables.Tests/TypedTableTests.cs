using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Tables.Tests;

/// <summary>Tables whose items are objects, on a node of this process.</summary>
public class TypedTableTests
{
    sealed record Order(string Customer, long Number, decimal Total, string? Note = null);

    [Fact]
    public async Task A_program_keeps_its_objects_in_a_table()
    {
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        var tables = new TableClient(cluster.Nodes[0].Tables, TimeProvider.System);
        Assert.True(await tables.CreateAsync<Order>("orders", order => order.Customer, order => order.Number));
        Assert.False(await tables.CreateAsync<Order>("orders", order => order.Customer));
        Assert.Equal(["orders"], await tables.ListAsync().ToListAsync());

        var orders = tables.Of<Order>("orders");
        await Items_are_put_read_changed_and_removed(orders);
        await Queries_follow_the_sort_key(orders);
        await Many_are_written_and_read_at_once(orders);
        await What_does_not_fit_is_named(tables, orders);

        Assert.True(await tables.DeleteAsync("orders"));
        Assert.False(await tables.DeleteAsync("orders"));
        Assert.Equal(ErrorCode.NotFound, (await Assert.ThrowsAsync<TableCallException>(() => orders["ann", 1].GetAsync())).Failure.Code);
    }

    sealed record Ticket(string Id, string Holder, int Seat, long? GoesAt = null);

    [Fact]
    public async Task A_table_has_indexes_and_expiring_items()
    {
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        var tables = cluster.Nodes[0].TableClient;
        var shape = new TableShape<Ticket>(ticket => ticket.Id) { Expiry = ticket => ticket.GoesAt }.Index(
            "by_holder", ticket => ticket.Holder, ticket => ticket.Seat);
        Assert.Throws<ArgumentException>(() => shape.Index("by_holder", ticket => ticket.Seat));
        await Assert.ThrowsAsync<ArgumentException>(
            () => tables.CreateAsync("wrong", new TableShape<Ticket>(ticket => ticket.Id) { Expiry = ticket => ticket.Holder }));

        // The table is created on first use.
        var tickets = tables.Of("tickets", shape);
        Ticket[] all = [new("a", "ann", 3), new("b", "bob", 2), new("c", "ann", 1), new("d", "ann", 2, GoesAt: 1)];
        foreach (var ticket in all[..3]) await tickets.PutAsync(ticket);
        var byHolder = new TableReadOptions { Index = "by_holder" };
        Assert.Equal([all[2], all[0]], await tables.Of<Ticket>("tickets").QueryAsync("ann", options: byHolder).ToListAsync());

        var part = await tickets.ScanPartAsync(new TableReadOptions { Limit = 2 });
        Assert.Equal(2, part.Items.Count);
        Assert.Equal(
            all[..3],
            part.Items.Concat((await tickets.ScanPartAsync(new TableReadOptions { Limit = 2 }, part.Next)).Items).OrderBy(
                t => t.Id,
                StringComparer.Ordinal));

        await tickets.PutAsync(all[3] with { GoesAt = DateTimeOffset.UtcNow.ToUnixTimeSeconds() });
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (await tickets["d"].GetAsync(patience.Token) is not null) await Task.Delay(50, patience.Token);
        Assert.Equal(2, await tickets.QueryAsync("ann", options: byHolder).CountAsync());
    }

    [Fact]
    public async Task An_existing_table_is_extended_to_a_newer_shape()
    {
        await using var cluster = await new ClusterBuilder().InMemory().StartAsync();
        var tables = cluster.Nodes[0].TableClient;
        var older = tables.Of("tickets", new TableShape<Ticket>(ticket => ticket.Id));
        Ticket[] all = [.. Enumerable.Range(0, 3000).Select(n => new Ticket($"t{n}", "ann", n))];
        await older.PutAllAsync([.. all, new Ticket("old", "bob", 1, GoesAt: DateTimeOffset.UtcNow.ToUnixTimeSeconds())]);

        var shape = new TableShape<Ticket>(ticket => ticket.Id) { Expiry = ticket => ticket.GoesAt }.Index(
            "by_holder", ticket => ticket.Holder, ticket => ticket.Seat);
        var newer = tables.Of("tickets", shape);
        Assert.Equal(all, await newer.QueryAsync("ann", options: new TableReadOptions { Index = "by_holder" }).ToListAsync());
        using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(20));
        while (await newer["old"].GetAsync(patience.Token) is not null) await Task.Delay(50, patience.Token);
        await older.PutAsync(new Ticket("late", "cay", 1));
        Assert.Equal(1, await newer.QueryAsync("cay", options: new TableReadOptions { Index = "by_holder" }).CountAsync());

        var other = await Assert.ThrowsAsync<InvalidOperationException>(
            () => tables.Of("tickets", new TableShape<Ticket>(ticket => ticket.Holder)).PutAsync(all[0]));
        Assert.Contains("id", other.Message, StringComparison.Ordinal);
        var otherIndex = new TableShape<Ticket>(ticket => ticket.Id).Index("by_holder", ticket => ticket.Seat);
        Assert.Contains(
            "by_holder",
            (await Assert.ThrowsAsync<InvalidOperationException>(() => tables.EnsureAsync("tickets", otherIndex))).Message,
            StringComparison.Ordinal);
    }

    static async Task Items_are_put_read_changed_and_removed(Table<Order> orders)
    {
        var order = new Order("ann", 1, 12.5m, "by hand");
        await orders.PutAsync(order, "attribute_not_exists(customer)");
        Assert.Equal(
            WriteRefusal.ConditionFailed,
            (await Assert.ThrowsAsync<WriteRefusedException>(() => orders.PutAsync(order, "attribute_not_exists(customer)"))).Refusal);
        Assert.Equal(order, await orders["ann", 1].GetAsync());
        Assert.Equal(
            order with { Total = 15, Note = null },
            await orders["ann", 1].UpdateAsync("SET total = total + :more REMOVE note", new { more = 2.5, most = 100 }, "total < :most"));
        Assert.True(await orders["ann", 1].DeleteAsync());
        Assert.False(await orders["ann", 1].DeleteAsync());
        Assert.Null(await orders["ann", 1].GetAsync());
    }

    static async Task Many_are_written_and_read_at_once(Table<Order> orders)
    {
        Order[] all = [new("cay", 1, 1), new("cay", 2, 2), new("dan", 1, 3)];
        await orders.PutAllAsync(all);
        Assert.Equal([all[2], null, all[0]], await orders.GetAllAsync([orders["dan", 1], orders["dan", 2], orders["cay", 1]]));

        // One of cay's items is rejected, so none of them is written.
        Order[] next = [all[0] with { Total = 5 }, all[1] with { Total = 1 }, all[2] with { Total = 4 }];
        await Assert.ThrowsAsync<WriteRefusedException>(() => orders.PutAllAsync(next, "total < :total", order => new { total = order.Total }));
        Assert.Equal(all[..2], await orders.QueryAsync("cay").ToListAsync());
        await Task.WhenAll(all.Select(o => orders[o.Customer, o.Number].DeleteAsync()));
        var many = Enumerable.Range(1, 250).Select(n => new Order("eve", n, n)).ToArray();
        await orders.PutAllAsync(many);
        Assert.Equal(many, await orders.GetAllAsync([.. many.Select(o => orders[o.Customer, o.Number])]));
        // The items exceed the first page.
        Assert.Equal(many, await orders.QueryAsync("eve").ToListAsync());
        Assert.Equal(
            many[200..],
            await orders.QueryAsync("eve", options: new TableReadOptions { Filter = "total > :least", Values = new { least = 200 } }).ToListAsync());
        Assert.Equal(many, (await orders.ScanAsync().ToListAsync()).Where(o => o.Customer == "eve"));
        Assert.Empty(await orders.GetAllAsync([]));
        await orders.PutAllAsync([]);
    }

    static async Task Queries_follow_the_sort_key(Table<Order> orders)
    {
        var all = Enumerable.Range(1, 12).Select(n => new Order("bob", n, n)).ToArray();
        await Task.WhenAll(all.Select(o => orders.PutAsync(o)));

        Assert.Equal(all, await orders.QueryAsync("bob").ToListAsync());
        Assert.Equal(all[3..7], await orders.QueryAsync("bob", KeyRange.Between(4, 7)).ToListAsync());
        Assert.Equal(
            [all[11], all[10]],
            await orders.QueryAsync("bob", KeyRange.Above(5), new TableReadOptions { Backwards = true, Limit = 2 }).ToListAsync());
        Assert.Equal(
            all[9..],
            await orders.QueryAsync("bob", options: new TableReadOptions { Filter = "total > :least", Values = new { least = 9 } }).ToListAsync());
        Assert.Equal(all.Length, await orders.ScanAsync().CountAsync());
    }

    static async Task What_does_not_fit_is_named(TableClient tables, Table<Order> orders)
    {
        Assert.Contains("number", (await Assert.ThrowsAsync<ArgumentException>(() => orders["ann"].GetAsync())).Message, StringComparison.Ordinal);
        Assert.Contains(
            "'number' must be a Number",
            (await Assert.ThrowsAsync<ArgumentException>(() => orders["ann", "one"].GetAsync())).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "'customer' has 0 bytes",
            (await Assert.ThrowsAsync<ArgumentException>(() => orders.PutAsync(new Order("", 1, 1)))).Message,
            StringComparison.Ordinal);
        Assert.Contains(
            "customer",
            (await Assert.ThrowsAsync<ArgumentException>(() => tables.Of<object>("orders").PutAsync(new { number = 1 }))).Message,
            StringComparison.Ordinal);
    }
}
