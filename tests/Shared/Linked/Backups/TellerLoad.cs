using System.Collections.Concurrent;
using ActorCluster.Protocol;

namespace ActorCluster.Testing.Backups;

/// <summary>Runs transfers, and checks a backup against the times at which they began and were acknowledged. This class is thread-safe.</summary>
sealed class TellerLoad(int accounts, TimeProvider time, Func<int, int> random)
{
    readonly ConcurrentDictionary<long, (long BeganMs, long AcknowledgedMs)> _transfers = new();
    long _lastId;

    public string[] Accounts { get; } = [.. Enumerable.Range(0, accounts).Select(i => $"account-{i}")];

    public int Acknowledged => _transfers.Values.Count(transfer => transfer.AcknowledgedMs < long.MaxValue);

    long NowMs => time.GetUtcNow().ToUnixTimeMilliseconds();

    public async Task StepAsync(IGrainCaller grains)
    {
        var (id, from, beganMs) = (Interlocked.Increment(ref _lastId), random(accounts), NowMs);
        var to = (from + 1 + random(accounts - 1)) % accounts;
        var isAcknowledged = await TryAsync(grains.Teller(Accounts[from]).Transfer(Accounts[to], id));
        _transfers[id] = (beganMs, isAcknowledged ? NowMs : long.MaxValue);
    }

    /// <summary>Returns whether a call succeeded. Only an unavailable cluster may fail it.</summary>
    public static async Task<bool> TryAsync(Task call)
    {
        try
        {
            await call;
            return true;
        }
        catch (RequestFailedException e) when (Failures.IsTransient(e.Error) || e.Error == ErrorCode.SessionExpired)
        {
            return false;
        }
    }

    /// <summary>Checks that a point has every transfer that was acknowledged before its time, and none that began after it.</summary>
    public void CheckTransfers(ulong pointMs, HashSet<long> ids)
    {
        Assert.DoesNotContain(_transfers, transfer => transfer.Value.AcknowledgedMs < (long)pointMs && !ids.Contains(transfer.Key));
        Assert.DoesNotContain(ids, id => _transfers[id].BeganMs > (long)pointMs);
    }

    /// <summary>Checks the total and the transfers of a restored cluster, and that each receipt arrives once and in order.</summary>
    public async Task CheckRestoredAsync(IGrainCaller grains, ulong pointMs)
    {
        var statements = await Task.WhenAll(Accounts.Select(account => grains.Teller(account).Statement()));
        Assert.Equal(0, statements.Sum(statement => statement.Balance));
        CheckTransfers(pointMs, [.. statements.SelectMany(statement => statement.Ids)]);
        foreach (var (account, statement) in Accounts.Zip(statements)) Assert.Equal(statement.Ids, await ReceiptsAsync(grains, account));
    }

    /// <summary>Returns an account's receipts once all have arrived, which a last receipt shows.</summary>
    public static async Task<long[]> ReceiptsAsync(IGrainCaller grains, string account)
    {
        await grains.Teller(account).Transfer("elsewhere", 0);
        var inbox = await UntilAsync(() => grains.Teller(TellerGrain.InboxOf(account)).Statement(), statement => statement.Ids.Contains(0));
        return inbox.Ids[..^1];
    }
}
