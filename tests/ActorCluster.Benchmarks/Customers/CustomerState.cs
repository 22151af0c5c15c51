namespace ActorCluster.Benchmarks.Customers;

[Orleans.GenerateSerializer, Orleans.Immutable]
public sealed record Address(string Street, string City, string PostalCode, string Country);

[Orleans.GenerateSerializer, Orleans.Immutable]
public sealed record Purchase(Guid Id, string Sku, int Quantity, decimal Price, DateTimeOffset At);

/// <summary>A customer whose address and purchases are immutable records.</summary>
[Orleans.GenerateSerializer]
public sealed class CustomerState : ICustomerState
{
    [Orleans.Id(0)]
    public long PurchaseCount { get; set; }

    [Orleans.Id(1)]
    public int Number { get; set; }

    [Orleans.Id(2)]
    public Address? Address { get; set; }

    [Orleans.Id(3)]
    public List<Purchase> Purchases { get; set; } = [];

    [Orleans.Id(4)]
    public Dictionary<string, string> Settings { get; set; } = [];

    public void Fill(int number)
    {
        Number = number;
        Address = new Address("1200 Harbor Street", "Portland", "97201", "US");
        Settings = CustomerData.CreateSettings();
        for (var i = 0; i < CustomerData.Purchases; i++) Add(CustomerData.CreateOrder(), PriceCache.ListPrice);
    }

    public long Add(Order order, decimal price)
    {
        if (Purchases.Count == CustomerData.Purchases) Purchases.RemoveAt(0);
        Purchases.Add(new Purchase(order.Id, order.Sku, order.Quantity, price, order.At));
        return ++PurchaseCount;
    }

    public bool IsProfileOf(int number) =>
        Number == number && Address is not null && Purchases.Count == CustomerData.Purchases && Settings.Count == CustomerData.Settings;
}
