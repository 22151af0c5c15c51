using ActorCluster;
using ActorCluster.Workflows;
using Banking;

namespace Application;

/// <summary>The operations of version 3, mixed with workflows, keyed topics, placed grains and in-memory grains.</summary>
static class LoanWorkload
{
    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        if (operation / 10 % 2 == 0) return BranchWorkload.Choose(grains, operation);
        var count = Operations.CountOf(operation);
        var account = Operations.AccountOf(operation);
        return (operation % 10) switch
        {
            0 or 1 => ("Workflow", () => BranchWorkload.ReceiptAsync(LendAsync(), "Reserved", "Paid")),
            2 or 3 => ("KeyedTopic", () => BranchWorkload.ReceiptAsync(SpendAsync(), "Spent")),
            4 or 5 => ("Placed", () => BranchWorkload.ReceiptAsync(grains.Safe(account).Store(new("Stored", operation, count)), "Stored")),
            _ => ("InMemory", () => BranchWorkload.ReceiptAsync(grains.Desk(account).Serve(new("Served", operation, count)), "Served")),
        };

        async Task LendAsync()
        {
            var loan = grains.Workflow<Loan>($"loan-{operation}");
            await loan.StartAsync(operation);
            await loan.SignalAsync(new Requested(count));
        }

        Task SpendAsync() => grains.PublishAsync(SpendingGrain.Topic, account, new Effect("Spent", operation, count));
    }

    public static async Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
    [
        .. await BranchWorkload.ReadAccountAsync(grains, account, ledger),
        .. await grains.Spending(account).ListEffects(),
        .. await grains.Safe(account).ListEffects(),
    ];
}
