namespace Market.Contracts;

public sealed record Receipt(Guid Id, int Charges, int InCart);

public interface IPayment : IGrain
{
    [AtMostOnce]
    Task<Receipt> Charge(int cents, CancellationToken ct = default);

    [Repeatable]
    Task SetLastSeen(DateTimeOffset time);

    [ReadOnly]
    Task<(Guid Receipt, DateTimeOffset LastSeen)> Show();
}
