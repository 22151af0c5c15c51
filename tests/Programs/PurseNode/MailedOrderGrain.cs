namespace ActorCluster.Testing.Checkouts;

/// <summary>What retries the handler of an order.</summary>
public enum RetriedBy
{
    Caller,
    Outbox,
    Reminder,
}

/// <summary>A checkout whose handler pays, and then throws until its mail service is available.</summary>
/// <param name="Number">The number of the checkout, which is unique.</param>
/// <param name="RetriedBy">What retries it.</param>
/// <param name="Refunds">Whether its handler refunds the payment before it rethrows.</param>
/// <param name="MailsFrom">When the outage ends.</param>
public sealed record MailedBasket(long Number, RetriedBy RetriedBy, bool Refunds, DateTimeOffset MailsFrom);

public interface IMailedOrder : IHistory
{
    Task Place(MailedBasket basket);

    /// <summary>Places the order with a sent message or a reminder.</summary>
    Task PlaceLater(MailedBasket basket);
}

[Grain(KindName)]
public sealed class MailedOrderGrain : SalesGrain, IMailedOrder
{
    public const string KindName = "mailed-order";
    public const string Refunded = "The order was refunded.";

    public static string IdentityOf(long checkout) => $"mailed-{checkout}";

    public static IMailedOrder Of(IGrainCaller grains, long checkout) => grains.MailedOrder(IdentityOf(checkout), KindName);

    public static ISalesLedger RefundsOf(IGrainCaller grains, long checkout) => grains.SalesLedger($"refunds-{checkout % Store.Customers}");

    public async Task Place(MailedBasket basket)
    {
        var stable = new Basket(basket.Number, IsStable: true);
        await Grains.PaymentOf(basket.Number).Charge(stable, NewEvent(stable));
        try
        {
            // Most faults hit an order that is paid and waits for its mail.
            await Task.Delay(Random.Shared.Next(200));
            if (DateTimeOffset.UtcNow < basket.MailsFrom) throw new TimeoutException("The mail service is down.");
        }
        catch (TimeoutException e) when (basket.Refunds)
        {
            await RefundsOf(Grains, basket.Number).Book(NewEvent(stable));
            throw new TimeoutException(Refunded, e);
        }

        Events.Add(NewEvent(stable));
    }

    public Task PlaceLater(MailedBasket basket)
    {
        if (basket.RetriedBy == RetriedBy.Reminder) Remind("place", TimeSpan.Zero, grains => Of(grains, basket.Number).Place(basket));
        else Send(grains => Of(grains, basket.Number).Place(basket));
        return Task.CompletedTask;
    }
}
