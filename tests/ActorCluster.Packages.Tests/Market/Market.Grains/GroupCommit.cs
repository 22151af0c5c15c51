namespace Market.Grains;

public sealed class TicketsGrain : Grain<Tally>, ITickets
{
    public Task<int> Draw() => Task.FromResult(++State.Count);

    public async Task<int> DrawChecked()
    {
        if (State.Count % 10 == 0) await Task.Yield();
        return ++State.Count;
    }
}
