namespace Market.Contracts;

public interface IWallet : IGrain
{
    Task<Money> Add(decimal amount);

    [ReadOnly]
    Task<Money> Balance();
}
