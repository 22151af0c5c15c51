namespace Market.Checks;

/// <summary>Checks transactional methods and blocks, with a table item: docs/guides/transactions.md.</summary>
sealed class Transactions : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var (ann, bob) = ($"{id}/ann", $"{id}/bob");
        await Grains.Account(ann).Add(100);
        await Task.WhenAll(Grains.Teller(id).Transfer(ann, bob, 20), Grains.Teller(id).Transfer(ann, bob, 20));
        Assert.Equal(10, (await Assert.ThrowsAsync<OverdrawnException>(() => Grains.Teller(id).Transfer(ann, bob, 70))).Missing);
        Assert.Equal([new(ann, 1, 20), new(ann, 2, 20)], await Caller.Tables.Of<Booking>("bookings").QueryAsync(ann, ct: ct).ToListAsync(ct));

        await MoveAsync(5);
        await Assert.ThrowsAsync<OverdrawnException>(() => MoveAsync(50));
        var both = await Grains.RunTransactionAsync(async () => (await Grains.Account(ann).Balance(), await Grains.Account(bob).Balance()), ct);
        Assert.Equal((65, 35), both);

        Task MoveAsync(int cents) => Grains.RunTransactionAsync(async () =>
        {
            await Grains.Account(ann).Add(cents);
            await Grains.Account(bob).Add(-cents);
        }, ct);
    }
}
