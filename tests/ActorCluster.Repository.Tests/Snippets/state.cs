// The context of the snippets in docs/guides/state.md. Each comment stands for the snippet that contains its text.
using ActorCluster;

public interface IWarehouse : IGrain
{
    Task Receive(string sku, int count);

    [ReadOnly]
    Task<List<string>> Page(string from);
}

public sealed class Product
{
    public int Stock { get; set; }
}

public sealed class WarehouseState
{
    public long Received { get; set; }
}

/*class WarehouseGrain*/

public interface IShelf : IGrain
{
    [ReadOnly]
    Task<Product> GetProduct(string sku);

    [ReadOnly]
    Task<Product?> FindProduct(string sku);
}

public sealed class ShelfState
{
    public Dictionary<string, Product> Products { get; init; } = [];
}

public sealed class ShelfGrain : Grain<ShelfState>, IShelf
{
    /*FindProduct*/
}

public interface IArchive : IGrain
{
    Task Add(string warehouse, long received);
}

public interface IDepot : IGrain
{
    Task Close();
}

public sealed class DepotGrain : Grain<WarehouseState>, IDepot
{
    /*DeleteState*/
}

public interface ICatalog : IGrain
{
    Task MovePrices();
}

public sealed class CatalogState
{
    public Dictionary<string, int> Prices { get; init; } = [];
}

public sealed class CatalogGrain : Grain<CatalogState>, ICatalog
{
    /*MovePrices*/
}

public interface ILedger : IGrain
{
    Task<long> Deposit(long cents);

    [ReadOnly]
    Task<long> BalanceAt(DateTimeOffset time);
}

/*class LedgerGrain*/
