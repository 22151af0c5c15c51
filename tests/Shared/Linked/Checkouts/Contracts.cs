namespace ActorCluster.Testing.Checkouts;

/// <summary>The input of a checkout. Its number determines the grains that it changes and the variant that it runs.</summary>
/// <param name="Number">The number of the checkout, which is unique.</param>
/// <param name="IsStable">Whether the handlers pass the same times and IDs in every run.</param>
/// <param name="IsOffer">Whether it buys the product that all customers want at the same time.</param>
public sealed record Basket(long Number, bool IsStable, bool IsOffer = false);

/// <summary>What a grain passes to the next one, which stores it.</summary>
public sealed record SalesEvent(long Checkout, Guid Id, DateTimeOffset At);

public interface IHistory : IGrain
{
    /// <summary>Returns one event for each change that has taken effect.</summary>
    [ReadOnly]
    Task<List<SalesEvent>> History();
}

public interface ICart : IHistory
{
    /// <summary>Places the order with a call.</summary>
    Task CheckOut(Basket basket);

    /// <summary>Places the order with a sent message.</summary>
    Task Submit(Basket basket);
}

public interface ISalesOrder : IHistory
{
    Task Place(Basket basket, SalesEvent placed);
}

public interface IPayment : IHistory
{
    Task Charge(Basket basket, SalesEvent charged);
}

public interface ISalesLedger : IHistory
{
    Task Book(SalesEvent booked);
}

public interface IStock : IHistory
{
    Task Reserve(SalesEvent reserved);
}
