using ActorCluster.Tables.Typed;

namespace Market.Grains;

public sealed class AccountGrain : Grain<Tally>, IAccount
{
    public Task Add(int cents) => (State.Count += cents) >= 0 ? Task.CompletedTask : throw new OverdrawnException(-State.Count);

    public Task<int> Balance() => Task.FromResult(State.Count);
}

public sealed class TellerGrain(Table<Booking> bookings) : Grain<Tally>, ITeller
{
    public async Task Transfer(string from, string to, int cents)
    {
        await bookings.PutAsync(new Booking(from, ++State.Count, cents));
        await Grains.Account(to).Add(cents);
        await Grains.Account(from).Add(-cents);
    }
}
