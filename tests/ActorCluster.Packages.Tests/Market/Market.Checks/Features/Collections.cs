namespace Market.Checks;

/// <summary>Checks durable dictionaries, lists and queues: docs/guides/state.md#durable-collections.</summary>
sealed class Collections : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var warehouse = Grains.Warehouse(id);
        OrderPlaced[] orders = [new("pen", 1), new("book", 2), new("ink", 3), new("pen", 4)];
        foreach (var order in orders) await warehouse.Receive(order.Order, (int)order.Total);
        await Caller.Repair.DeactivateAsync("warehouse", id, ct);

        Assert.Equal([("ink", 3), ("pen", 5)], (await warehouse.Page("c")).Select(entry => (entry.Key, entry.Value.Stock)));
        Assert.Equal(orders, await warehouse.Journal());
        Assert.Equal("pen", await warehouse.NextToShelve());
        Assert.Equal("book", await warehouse.NextToShelve());
    }
}
