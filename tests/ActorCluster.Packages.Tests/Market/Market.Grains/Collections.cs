namespace Market.Grains;

// The placement makes the rows cross the network too, because two thirds of the grains run away from their leaders.
[KindOptions(Placement = "InRole:role-n2")]
public sealed class WarehouseGrain : Grain<Tally>, IWarehouse
{
    DurableDictionary<string, Product> Products => GetDictionary<string, Product>("products");

    DurableList<OrderEvent> Entries => GetList<OrderEvent>("journal");

    DurableQueue<string> Arrivals => GetQueue<string>("arrivals");

    public Task Receive(string sku, int count)
    {
        if (Products.TryGetValue(sku, out var product)) product.Stock += count;
        else Products[sku] = new Product { Stock = count };
        Entries.Add(new OrderPlaced(sku, count));
        Arrivals.Enqueue(sku);
        return Task.CompletedTask;
    }

    public Task<Dictionary<string, Product>> Page(string from) => Task.FromResult(Products.From(from).ToDictionary());

    public Task<List<OrderEvent>> Journal() => Task.FromResult(Entries.ToList());

    public Task<string> NextToShelve() => Task.FromResult(Arrivals.Dequeue());
}
