using ActorCluster;
using ActorCluster.Testing.Checkouts;

namespace Application;

/// <summary>The operations of version 4, mixed with stable checkouts.</summary>
static class Workload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        if (operation / 20 % 2 == 0) return LoanWorkload.Choose(grains, operation);
        var cart = grains.CartOf(operation);
        var basket = new Basket(operation, IsStable: true);
        return operation % 2 == 0
            ? ("Checkout", () => BranchWorkload.ReceiptAsync(cart.CheckOut(basket), Store.Hops))
            : ("SentCheckout", () => BranchWorkload.ReceiptAsync(cart.Submit(basket), Store.Hops));
    }

    public static Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
        LoanWorkload.ReadAccountAsync(grains, account, ledger);

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => BranchWorkload.ReadLedgerAsync(grains, identity);

    public static async Task<IEnumerable<Effect>> ReadCheckoutsAsync(IGrainCaller grains)
    {
        var customers = await Task.WhenAll(Enumerable.Range(0, Store.Customers).Select(customer => Store.ReadEffectsAsync(grains, customer)));
        return from effects in customers
               from effect in effects
               select new Effect(effect.Hop, effect.Checkout, Operations.CountOf(effect.Checkout));
    }
}
