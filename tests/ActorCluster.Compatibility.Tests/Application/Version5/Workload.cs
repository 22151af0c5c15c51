using ActorCluster;
using Banking;

namespace Application;

/// <summary>Sales that charge a ledger with a plain call. Their callers are clients, grains and placed grains.</summary>
static class Workload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        var (kind, otherKind) = operation % 2 == 0 ? ("sale", "placed-sale") : ("placed-sale", "sale");
        return ("Sale", SellAsync);

        async Task<Receipt> SellAsync()
        {
            var identity = $"{operation}";
            await (operation / 2 % 2 == 0 ? grains.Sale(identity, kind).Pay(operation) : grains.Sale(identity, otherKind).Forward(kind, operation));
            return new(["Charged"]);
        }
    }

    public static Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) => ReadLedgerAsync(grains, ledger);

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => grains.Ledger(identity).ListEffects();
}
