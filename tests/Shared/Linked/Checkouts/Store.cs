namespace ActorCluster.Testing.Checkouts;

/// <summary>Finds the grains of a checkout. Their identities differ, so that they are in different partitions.</summary>
public static class Store
{
    public const int Customers = 199;
    public const string Offer = "offer";
    public const string CartKind = "cart", PlacedCartKind = "placed-cart";
    public const string OrderKind = "sales-order", PlacedOrderKind = "placed-sales-order";

    /// <summary>The grains that a complete checkout has changed once each.</summary>
    public static readonly string[] Hops = ["Cart", "Order", "Payment", "Ledger", "Stock"];

    /// <summary>A third of the customers have a placed cart, and another third have placed orders.</summary>
    public static ICart CartOf(this IGrainCaller grains, long checkout) =>
        grains.Cart($"cart-{checkout % Customers}", checkout % Customers % 3 == 1 ? PlacedCartKind : CartKind);

    public static ISalesOrder OrderOf(this IGrainCaller grains, long checkout) =>
        grains.SalesOrder(OrderIdentity(checkout), checkout % Customers % 3 == 2 ? PlacedOrderKind : OrderKind);

    public static IPayment PaymentOf(this IGrainCaller grains, long checkout) => grains.Payment($"payment-{checkout % Customers}");

    public static ISalesLedger LedgerOf(this IGrainCaller grains, long checkout) => grains.SalesLedger($"books-{checkout % Customers}");

    public static IStock StockOf(this IGrainCaller grains, long checkout) => grains.Stock($"product-{checkout % Customers}");

    public static string OrderIdentity(long checkout) => $"order-{checkout}";

    /// <summary>Returns the effects of a customer's checkouts, except for those on the stock of the offer.</summary>
    public static async Task<List<(string Hop, long Checkout)>> ReadEffectsAsync(IGrainCaller grains, int customer)
    {
        var effects = new List<(string Hop, long Checkout)>();
        await ReadAsync("Cart", grains.CartOf(customer));
        await ReadAsync("Payment", grains.PaymentOf(customer));
        await ReadAsync("Ledger", grains.LedgerOf(customer));
        await ReadAsync("Stock", grains.StockOf(customer));
        foreach (var checkout in effects.Select(effect => effect.Checkout).Distinct().ToList()) await ReadAsync("Order", grains.OrderOf(checkout));
        return effects;

        async Task ReadAsync(string hop, IHistory grain) => effects.AddRange((await grain.History()).Select(stored => (hop, stored.Checkout)));
    }
}
