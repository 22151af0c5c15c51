using ActorCluster;
using Banking;

namespace Application;

/// <summary>The deposits of version 1, mixed with transactions, callbacks, topics, reentrant calls and streams.</summary>
static class BranchWorkload
{
    /// <summary>The pairs of branches. There are few, so that different kinds of calls meet in one grain.</summary>
    const int Pairs = 13;

    const int StreamLength = 30;

    public static (string Method, Func<Task<Receipt>> Run) Choose(IGrainCaller grains, long operation)
    {
        var count = Operations.CountOf(operation);
        var identity = Operations.AccountOf(operation / 3 % Pairs);
        var other = Operations.LedgerOf(operation / 3 % Pairs);
        var branch = grains.Branch(identity);
        return (operation % 10) switch
        {
            1 => ("Transaction", () => ReceiptAsync(branch.Transfer(other, operation, count), "Debit", "Credit")),
            2 => ("Callback", () => ReceiptAsync(branch.Consult(other, operation, count), "Advised", "Consulted")),
            3 => ("Reentrant", () => ReceiptAsync(branch.Interleave(other, operation, count), "FirstSegment", "LastSegment")),
            4 => ("Block", () => ReceiptAsync(grains.RunTransactionAsync(BookBothAsync), "Debit", "Credit")),
            5 => ("Topic", () => ReceiptAsync(AnnounceAsync(), "Event")),
            8 => ("Stream", () => ReceiptAsync(ReadStreamAsync(branch))),
            _ => ("Deposit", () => grains.Account(Operations.AccountOf(operation)).Deposit(operation, count)),
        };

        async Task BookBothAsync()
        {
            await branch.Book(new("Debit", operation, count));
            await grains.Branch(other).Book(new("Credit", operation, count));
        }

        async Task AnnounceAsync()
        {
            await grains.SubscribeAsync($"news-{identity}", grains.Branch(other));
            await branch.Announce(operation, count);
        }
    }

    public static async Task<List<Effect>> ReadAccountAsync(IGrainCaller grains, string account, string ledger) =>
    [
        .. await grains.Account(account).ListEffects(),
        .. await ReadLedgerAsync(grains, ledger),
        .. await grains.Branch(account).ListEffects(),
        .. await grains.Branch(ledger).ListEffects(),
    ];

    public static Task<List<Effect>> ReadLedgerAsync(IGrainCaller grains, string identity) => grains.Ledger(identity).ListEffects();

    public static async Task<Receipt> ReceiptAsync(Task call, params string[] effects)
    {
        await call;
        return new(effects);
    }

    /// <summary>Reads a stream to its end, and resumes it when a handover has ended its activation.</summary>
    static async Task ReadStreamAsync(IBranch branch)
    {
        var received = new List<int>();
        var resumesLeft = 5;
        while (true)
        {
            try
            {
                await foreach (var number in branch.Numbers(received.Count, StreamLength)) received.Add(number);
                break;
            }
            catch (GrainStreamLostException) when (resumesLeft > 0)
            {
                resumesLeft--;
            }
        }

        if (!received.SequenceEqual(Enumerable.Range(0, StreamLength)))
            throw new InvalidOperationException($"The stream returned {string.Join(' ', received)}; expected 0 to {StreamLength - 1}.");
    }
}
