namespace ActorCluster.Benchmarks.Customers;

[Orleans.GenerateSerializer]
public sealed class MutableAddress
{
    [Orleans.Id(0)]
    public string Street { get; set; } = "";

    [Orleans.Id(1)]
    public string City { get; set; } = "";

    [Orleans.Id(2)]
    public string PostalCode { get; set; } = "";

    [Orleans.Id(3)]
    public string Country { get; set; } = "";
}

[Orleans.GenerateSerializer]
public sealed class MutablePurchase
{
    [Orleans.Id(0)]
    public Guid Id { get; set; }

    [Orleans.Id(1)]
    public string Sku { get; set; } = "";

    [Orleans.Id(2)]
    public int Quantity { get; set; }

    [Orleans.Id(3)]
    public decimal Price { get; set; }

    [Orleans.Id(4)]
    public DateTimeOffset At { get; set; }
}

/// <summary>The data of <see cref="CustomerState"/> in mutable classes, which a copy cannot share.</summary>
[Orleans.GenerateSerializer]
public sealed class MutableCustomerState : ICustomerState
{
    [Orleans.Id(0)]
    public long PurchaseCount { get; set; }

    [Orleans.Id(1)]
    public int Number { get; set; }

    [Orleans.Id(2)]
    public MutableAddress? Address { get; set; }

    [Orleans.Id(3)]
    public List<MutablePurchase> Purchases { get; set; } = [];

    [Orleans.Id(4)]
    public Dictionary<string, string> Settings { get; set; } = [];

    public void Fill(int number)
    {
        Number = number;
        Address = new MutableAddress { Street = "1200 Harbor Street", City = "Portland", PostalCode = "97201", Country = "US" };
        Settings = CustomerData.CreateSettings();
        for (var i = 0; i < CustomerData.Purchases; i++) Add(CustomerData.CreateOrder(), PriceCache.ListPrice);
    }

    public long Add(Order order, decimal price)
    {
        if (Purchases.Count == CustomerData.Purchases) Purchases.RemoveAt(0);
        Purchases.Add(new MutablePurchase { Id = order.Id, Sku = order.Sku, Quantity = order.Quantity, Price = price, At = order.At });
        return ++PurchaseCount;
    }

    public bool IsProfileOf(int number) =>
        Number == number && Address is not null && Purchases.Count == CustomerData.Purchases && Settings.Count == CustomerData.Settings;
}
