using ActorCluster;

namespace BankAccount;

public interface IAccountGrain : IGrainWithStringKey
{
    [Transaction(TransactionOption.Join)]
    Task Withdraw(int amount);

    [Transaction(TransactionOption.Join)]
    Task Deposit(int amount);

    [Transaction(TransactionOption.CreateOrJoin), ReadOnly]
    Task<int> GetBalance();
}

public interface IAtmGrain : IGrainWithIntegerKey
{
    [Transaction(TransactionOption.Create)]
    Task Transfer(IAccountGrain fromAccount, IAccountGrain toAccount, int amountToTransfer);
}
