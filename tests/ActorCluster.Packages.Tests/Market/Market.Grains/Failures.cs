namespace Market.Grains;

public sealed class SafeGrain : Grain<Tally>, ISafe
{
    public Task Open(int pin)
    {
        State.Count++;
        KeepChanges();
        throw new WrongPinException(State.Count);
    }

    public Task OpenOther(string safe, int pin) => Grains.Safe(safe).Open(pin);

    public Task Break(int force) =>
        (State.Count += force) > 1000 ? Task.CompletedTask : throw new InvalidOperationException("The safe is too strong.");

    public async Task Hang(CancellationToken ct)
    {
        State.Count += 100;
        await Grains.Cart(Identity).Add("hanging", 1);
        await Task.Delay(Timeout.Infinite, ct);
    }

    public Task<int> Attempts() => Task.FromResult(State.Count);
}
