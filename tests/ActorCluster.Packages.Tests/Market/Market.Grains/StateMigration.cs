namespace Market.Grains;

public sealed record WalletV0
{
    public int Dollars { get; init; }
}

public sealed record WalletV1
{
    public long Cents { get; init; }
}

public sealed record WalletState
{
    public Money Balance { get; init; }
}

public sealed class WalletGrain : Grain<WalletState>, IWallet
{
    public Task<Money> Add(decimal amount)
    {
        State = new() { Balance = State.Balance with { Amount = State.Balance.Amount + amount } };
        return Balance();
    }

    public Task<Money> Balance() => Task.FromResult(State.Balance);
}
