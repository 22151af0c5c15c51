using ActorCluster.Grains;

namespace BankAccount;

public sealed class Account
{
    public int Credits { get; set; } = 1_000;
}

public sealed class AccountGrain : Grain<Account>, IAccountGrain
{
    public Task Withdraw(int amount) => Change(-amount);

    public Task Deposit(int amount) => Change(amount);

    public Task<int> GetBalance() => Task.FromResult(State.Credits);

    Task Change(int credits)
    {
        if (checked(State.Credits + credits) < 0) throw new InvalidOperationException($"{Identity} has {State.Credits} and cannot pay {-credits}.");
        State.Credits += credits;
        return Task.CompletedTask;
    }
}

public sealed class AtmGrain : InMemoryGrain, IAtmGrain
{
    public async Task Transfer(IAccountGrain fromAccount, IAccountGrain toAccount, int amountToTransfer)
    {
        ArgumentOutOfRangeException.ThrowIfNegative(amountToTransfer);
        await toAccount.Deposit(amountToTransfer);
        await fromAccount.Withdraw(amountToTransfer); // An overdraft undoes the deposit.
    }
}
