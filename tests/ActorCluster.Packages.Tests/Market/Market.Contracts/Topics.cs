namespace Market.Contracts;

public interface ISales : IGrain
{
    Task Watch(string topic);

    [ReadOnly]
    Task<OrderEvent[]> Seen();
}

public interface ICustomerSales : IGrain
{
    [ReadOnly]
    Task<OrderEvent[]> Seen();
}
