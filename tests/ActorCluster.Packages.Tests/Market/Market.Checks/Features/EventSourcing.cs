namespace Market.Checks;

/// <summary>Checks an event-sourced grain with events from two assemblies: docs/guides/state.md#event-sourcing.</summary>
sealed class EventSourcing : Check
{
    public override async Task RunAsync(string id, CancellationToken ct)
    {
        var ledger = Grains.Ledger(id);
        Assert.Equal(70, await ledger.Record(new Deposited(70)));
        Assert.Equal(50, await ledger.Record(new FeeCharged(20)));
        await Caller.Repair.DeactivateAsync("ledger", id, ct);
        Assert.Equal<LedgerEvent>([new Deposited(70), new FeeCharged(20)], await ledger.Entries());
        Assert.Equal(55, await ledger.Record(new Deposited(5)));
    }
}
