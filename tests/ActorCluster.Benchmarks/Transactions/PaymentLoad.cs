using System.Diagnostics;
using System.Globalization;
using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Transactions;

/// <summary>Closed-loop calls for random pairs of accounts. It counts failures and each caller's successes, which show starvation.</summary>
/// <param name="name">The name of the row.</param>
/// <param name="accounts">The number of accounts.</param>
/// <param name="callers">The number of concurrent callers.</param>
/// <param name="pay">Makes one call for two distinct accounts.</param>
sealed class PaymentLoad(string name, int accounts, int callers, Func<string, string, Task> pay)
{
    public static readonly string[] Columns = ["Load", "Accounts", "Calls/s", "Of plain", "Failed", "Slowest, ms", "Calls per caller"];

    readonly List<(double PerSecond, string[] Cells)> _runs = [];

    public string[] Accounts { get; } = [.. Enumerable.Range(0, accounts).Select(i => $"{name}-{accounts}-{i}")];

    public (double PerSecond, string[] Cells) Median => _runs.OrderBy(run => run.PerSecond).ElementAt(_runs.Count / 2);

    public string[] RowOf(PaymentLoad plain) =>
        [name, Text(accounts), Text(Median.PerSecond), Text(Median.PerSecond / plain.Median.PerSecond, "0.00"), .. Median.Cells];

    public async Task RunAsync(TimeSpan duration, bool counts, CancellationToken ct)
    {
        var (succeeded, slowestMs, failed) = (new long[callers], new double[callers], 0);
        var (_, elapsed) = await new CallLoad(name, callers, PayAsync).RunAsync(duration, ct);
        string[] cells = [Text(failed), Text(slowestMs.Max()), $"{Text(succeeded.Min())} to {Text(succeeded.Max())}"];
        if (counts) _runs.Add((succeeded.Sum() / elapsed.TotalSeconds, cells));

        async Task PayAsync(long call)
        {
            var (caller, from, began) = (call % callers, Random.Shared.Next(accounts), Stopwatch.GetTimestamp());
            try
            {
                await pay(Accounts[from], Accounts[(from + Random.Shared.Next(1, accounts)) % accounts]);
                succeeded[caller]++;
            }
            catch (Exception e) when (e is Orleans.Transactions.OrleansTransactionException or TimeoutException)
            {
                Interlocked.Increment(ref failed); // Orleans reports conflicts to its caller.
            }

            slowestMs[caller] = Math.Max(slowestMs[caller], Stopwatch.GetElapsedTime(began).TotalMilliseconds);
        }
    }

    static string Text(double value, string format = "N0") => value.ToString(format, CultureInfo.InvariantCulture);
}
