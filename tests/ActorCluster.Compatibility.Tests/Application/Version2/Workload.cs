using ActorCluster;
using Payments.Accounts;

namespace Application;

/// <summary>The grain calls of a version 2 client.</summary>
static class Workload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        var (identity, quantity) = (Operations.AccountOf(operation), Operations.CountOf(operation));
        return (operation % 10) switch
        {
            4 or 5 => ("Reward", () => grains.Account(identity).Reward(operation, quantity)),
            8 => ("Adjust", () => grains.Account(identity).Adjust(operation, quantity)),
            9 => ("Audit", () => grains.Audit(Operations.LedgerOf(operation)).Audit(operation, quantity)),
            _ => ("Deposit", () => grains.Account(identity).Deposit(operation, quantity)),
        };
    }

    public static async Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
        [.. await grains.Account(account).ListEffects(), .. await ReadLedgerAsync(grains, ledger), .. await grains.Audit(ledger).ListEffects()];

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => grains.Ledger(identity).ListEffects();
}
