using System.Text.Json.Serialization;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>The data of <see cref="CustomerState"/>, with everyday members that a serializer cannot simply copy.</summary>
[Orleans.GenerateSerializer]
public sealed class UnusualCustomerState : ICustomerState
{
    [Orleans.Id(0)]
    public CustomerState Data { get; set; } = new();

    [Orleans.Id(1)]
    public DateTime Changed { get; set; }

    [Orleans.Id(2)]
    public SortedDictionary<string, int> Points { get; set; } = [];

    [JsonIgnore]
    public bool IsDirty { get; set; }

    long ICustomerState.PurchaseCount => Data.PurchaseCount;

    public void Fill(int number)
    {
        Data.Fill(number);
        Points["welcome"] = 10;
    }

    public long Add(Order order, decimal price)
    {
        Changed = order.At.LocalDateTime;
        IsDirty = true;
        return Data.Add(order, price);
    }

    public bool IsProfileOf(int number) => Data.IsProfileOf(number) && Points.Count == 1;
}
