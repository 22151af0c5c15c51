using ActorCluster.Grains;

// The unstable variant passes the clock and new IDs to other grains on purpose, because many applications do.
#pragma warning disable ACTOR073

namespace ActorCluster.Testing.Checkouts;

public sealed class SalesState;

/// <summary>A grain of a shop that has no defense of its own against a repeated call.</summary>
public abstract class SalesGrain : Grain<SalesState>
{
    protected DurableList<SalesEvent> Events => GetList<SalesEvent>("events");

    public Task<List<SalesEvent>> History() => Task.FromResult(Events.ToList());

    protected static SalesEvent NewEvent(Basket basket) => basket.IsStable
        ? new(basket.Number, Turn.Current!.NewGuid(), Turn.Current.RequestedAt)
        : new(basket.Number, Guid.NewGuid(), DateTime.UtcNow);
}

[Grain(Store.CartKind)]
public class CartGrain : SalesGrain, ICart
{
    public async Task CheckOut(Basket basket)
    {
        var placed = NewEvent(basket);
        await Grains.OrderOf(basket.Number).Place(basket, placed);
        Events.Add(placed);
    }

    public Task Submit(Basket basket)
    {
        var placed = NewEvent(basket);
        Send(grains => grains.OrderOf(basket.Number).Place(basket, placed));
        Events.Add(placed);
        return Task.CompletedTask;
    }
}

[Grain(Store.PlacedCartKind)]
[KindOptions(Placement = "LeastLoaded")]
public sealed class PlacedCartGrain : CartGrain;

[Grain(Store.OrderKind)]
public class SalesOrderGrain : SalesGrain, ISalesOrder
{
    public async Task Place(Basket basket, SalesEvent placed)
    {
        await Grains.PaymentOf(basket.Number).Charge(basket, NewEvent(basket));
        var stock = basket.IsOffer ? Grains.Stock(Store.Offer) : Grains.StockOf(basket.Number);
        await stock.Reserve(NewEvent(basket));

        // This stands for a request to the carrier. Most faults therefore hit an order that is paid and not yet committed.
        await Task.Delay(Random.Shared.Next(200));
        Events.Add(placed);
    }
}

[Grain(Store.PlacedOrderKind)]
[KindOptions(Placement = "LeastLoaded")]
public sealed class PlacedSalesOrderGrain : SalesOrderGrain;

public sealed class PaymentGrain : SalesGrain, IPayment
{
    public async Task Charge(Basket basket, SalesEvent charged)
    {
        await Grains.LedgerOf(basket.Number).Book(NewEvent(basket));
        Events.Add(charged);
    }
}

public sealed class SalesLedgerGrain : SalesGrain, ISalesLedger
{
    public Task Book(SalesEvent booked)
    {
        Events.Add(booked);
        return Task.CompletedTask;
    }
}

[KindOptions(MaxWaiting = 4)]
public sealed class StockGrain : SalesGrain, IStock
{
    public async Task Reserve(SalesEvent reserved)
    {
        // The offer's warehouse is slow, so that a burst fills the queue.
        if (Identity == Store.Offer) await Task.Delay(100);
        Events.Add(reserved);
    }
}
