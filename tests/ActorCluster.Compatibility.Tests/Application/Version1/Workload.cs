using ActorCluster;
using Banking;

namespace Application;

/// <summary>The grain calls of a version 1 client.</summary>
static class Workload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        var (account, count) = (grains.Account(Operations.AccountOf(operation)), Operations.CountOf(operation));
        return operation % 10 == 8 ? ("Adjust", () => account.Adjust(operation, count)) : ("Deposit", () => account.Deposit(operation, count));
    }

    public static async Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
        [.. await grains.Account(account).ListEffects(), .. await ReadLedgerAsync(grains, ledger)];

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => grains.Ledger(identity).ListEffects();
}
