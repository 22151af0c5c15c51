namespace Market.Contracts;

public enum OrderStatus { Open, Shipped }

[GrainIndex(nameof(Customer), nameof(Status), nameof(Total))]
public sealed record OrderState
{
    public string Customer { get; init; } = "";

    public OrderStatus Status { get; init; }

    public decimal Total { get; init; }

    [Indexed]
    public string Coupon { get; init; } = "";
}

public interface IOrder : IGrain
{
    Task Save(OrderState order);
}
