using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Features;

/// <summary>Creates loads of transactions that do not conflict, because each caller has its own accounts.</summary>
/// <param name="payAll">Moves one unit from an account to each of the others, in one transaction.</param>
/// <param name="balanceOf">Returns the balance of an account.</param>
sealed class TransferLoad(Func<string, string[], Task> payAll, Func<string, Task<long>> balanceOf)
{
    const int Callers = 16;

    public CallLoad Create(int grains, CancellationToken ct)
    {
        var name = $"transaction-{grains}";
        string[][] accounts =
            [.. Enumerable.Range(0, Callers).Select(caller => Enumerable.Range(0, grains).Select(i => $"{name}-{caller}-{i}").ToArray())];
        var transactions = new long[Callers];
        return new(name, Callers, PayAsync, _ => CallLoad.ForEachAsync(Callers, VerifyAsync, ct));

        Task PayAsync(long call)
        {
            var own = accounts[call % Callers];
            transactions[call % Callers]++;
            return payAll(own[0], own[1..]);
        }

        async Task VerifyAsync(int caller)
        {
            foreach (var (index, account) in accounts[caller].Index())
                Expect.Equal($"The balance of {account}", transactions[caller] * (index == 0 ? 1 - grains : 1), await balanceOf(account));
        }
    }
}
