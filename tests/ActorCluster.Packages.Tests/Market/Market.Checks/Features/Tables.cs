using ActorCluster.Tables.Typed;

namespace Market.Checks;

/// <summary>Checks items, conditions, an index and a transaction: docs/guides/tables.md.</summary>
sealed class Tables : Check
{
    static readonly TableShape<Invoice> Shape = new TableShape<Invoice>(invoice => invoice.Customer, invoice => invoice.Number)
        .Index("by_state", invoice => invoice.State, invoice => invoice.Number);

    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var invoices = Caller.Tables.Of("invoices", Shape);
        var first = new Invoice(id, 1, 12.5m, $"{id}/open", new Priced(new Sku("b-1"), new Money(1, Currency.Euro)));
        var second = new Invoice($"{id}/other", 2, 3, first.State);
        await invoices.PutAllAsync([first, second], ct: ct);
        await Assert.ThrowsAsync<WriteRefusedException>(() => invoices.PutAsync(first, "attribute_not_exists(customer)", ct: ct));
        for (var attempt = 0; attempt < 2; attempt++)
            await invoices.Once(id)[id, 1].UpdateAsync("SET total = total + :more", new { more = 5 }, ct: ct);
        Assert.Equal(first with { Total = 17.5m }, await invoices[id, 1].GetAsync(ct));

        await new TableTransaction()
            .Update(invoices[id, 1], "SET total = total - :n", new { n = 10 }, condition: "total >= :n")
            .Update(invoices[second.Customer, 2], "SET total = total + :n", new { n = 10 })
            .CommitAsync(idempotencyKey: $"{id}/move", ct);
        var open = await invoices.QueryAsync(first.State, options: new() { Index = "by_state" }, ct: ct).ToListAsync(ct);
        Assert.Equal([first with { Total = 7.5m }, second with { Total = 13 }], open);

        Assert.True(await invoices[id, 1].DeleteAsync(ct: ct));
        Assert.Empty(await invoices.QueryAsync(id, ct: ct).ToListAsync(ct));
    }
}
