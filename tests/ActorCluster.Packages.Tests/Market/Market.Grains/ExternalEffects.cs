using Market.Workflows;

namespace Market.Grains;

public sealed class PaymentState
{
    public Guid Receipt { get; set; }

    public DateTimeOffset LastSeen { get; set; }
}

public sealed class PaymentGrain(Cards cards) : Grain<PaymentState>, IPayment
{
    public async Task<Receipt> Charge(int cents, CancellationToken ct)
    {
        var charges = await cards.ChargeAsync(Identity, ct);
        State.Receipt = Turn.Current!.NewGuid();
        return new Receipt(State.Receipt, charges, await Grains.Cart(Identity).Add("paid", cents));
    }

    public Task SetLastSeen(DateTimeOffset time) => Task.FromResult(State.LastSeen = time);

    public Task<(Guid Receipt, DateTimeOffset LastSeen)> Show() => Task.FromResult((State.Receipt, State.LastSeen));
}
