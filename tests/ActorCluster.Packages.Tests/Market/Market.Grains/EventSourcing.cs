namespace Market.Grains;

public sealed record LedgerState
{
    public long Cents { get; init; }
}

public sealed class LedgerGrain : EventSourcedGrain<LedgerState, LedgerEvent>, ILedger
{
    public Task<long> Record(LedgerEvent entry)
    {
        Raise(entry);
        return Task.FromResult(State.Cents);
    }

    public Task<LedgerEvent[]> Entries() => Task.FromResult(History.Select(past => past.Event).ToArray());

    protected override LedgerState Apply(LedgerState state, LedgerEvent raised) => new() { Cents = state.Cents + raised.Cents };
}
