namespace Market.Checks;

/// <summary>Checks locks and leases: docs/guides/keys.md#locks.</summary>
sealed class Locks : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var kv = Caller.Kv;
        var first = await kv.LockAsync(id, Timeout, ct: ct);
        Assert.Null(await kv.TryLockAsync(id, Timeout, wait: TimeSpan.Zero, ct: ct));
        var waiting = kv.LockAsync(id, Timeout, ct: ct);
        await first.DisposeAsync();
        await using var second = await waiting;
        Assert.True(second.Token > first.Token, $"The token {second.Token} follows {first.Token}.");

        await using (var lease = await kv.Leases.HoldAsync(Timeout, prefix: $"{id}/", ct))
        {
            await kv.WriteAsync(new($"{id}/shop", "here"u8.ToArray()) { Lease = lease.Id }, ct);
            Assert.Equal($"{id}/shop", (await kv.ScanAsync(new() { Prefix = $"{id}/" }, ct).SingleAsync(ct)).Key);
        }

        await Eventually(async () => Assert.Empty(await kv.ScanAsync(new() { Prefix = $"{id}/" }, ct).ToListAsync(ct)));
    }
}
