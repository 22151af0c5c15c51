using ActorCluster;

namespace Application;

/// <summary>The grain calls of a version 3 client.</summary>
static class Workload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation) => BranchWorkload.Choose(grains, operation);

    public static Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
        BranchWorkload.ReadAccountAsync(grains, account, ledger);

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => BranchWorkload.ReadLedgerAsync(grains, identity);
}
