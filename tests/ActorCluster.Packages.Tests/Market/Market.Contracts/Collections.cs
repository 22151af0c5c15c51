namespace Market.Contracts;

public sealed class Product
{
    public int Stock { get; set; }
}

public interface IWarehouse : IGrain
{
    Task Receive(string sku, int count);

    [ReadOnly]
    Task<Dictionary<string, Product>> Page(string from);

    [ReadOnly]
    Task<List<OrderEvent>> Journal();

    Task<string> NextToShelve();
}
