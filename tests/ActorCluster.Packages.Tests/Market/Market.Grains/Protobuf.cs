namespace Market.Grains;

public sealed class BasketGrain : BasketBase<BasketState>
{
    protected override BasketTotal Add(AddItem item)
    {
        State.Items[item.Sku] = State.Items.GetValueOrDefault(item.Sku) + item.Count;
        return new BasketTotal { Count = State.Items.Values.Sum() };
    }
}

[Grain("stock")]
public sealed class StockGrain : EventSourcedGrain<StockState>
{
    public StockGrain()
    {
        Apply<Restocked>((state, restocked) => state.Count += restocked.Count);
        On<Restock>(restock =>
        {
            Raise(new Restocked { Count = restock.Count });
            return new StockLevel { Count = State.Count };
        });
        OnRead<GetStock>(_ => new StockLevel { Count = State.Count, Events = History.Count });
    }
}
