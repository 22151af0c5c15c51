using CSharpFunctionalExtensions;

namespace Programs.Features;

public interface IWallet : IGrain
{
    Task<int> Book(Money[] entries);
    [Transaction] Task<int> Pay(IWallet payee, Money[] entries);
    [ReadOnly] Task<int> Balance();
}

public sealed class Money(int cents, string currency) : ValueObject
{
    public int Cents { get; } = cents;
    public string Currency { get; } = currency;

    protected override IEnumerable<object> GetEqualityComponents() => [Cents, Currency];
}

public sealed class WalletState
{
    public int Cents { get; set; }
}

public sealed class WalletGrain : Grain<WalletState>, IWallet
{
    DurableList<Money> Entries => GetList<Money>("entries");

    public Task<int> Book(Money[] entries)
    {
        foreach (var entry in entries) Entries.Add(entry);
        State.Cents += entries.Sum(entry => entry.Cents);
        return Task.FromResult(new[] { Entries[0], Entries[^1] }.Distinct().Count());
    }

    public async Task<int> Pay(IWallet payee, Money[] entries)
    {
        await Book([.. entries.Select(entry => new Money(-entry.Cents, entry.Currency))]);
        return await payee.Book(entries);
    }

    public Task<int> Balance() => Task.FromResult(State.Cents);
}

sealed class TransactionalLedger : CorrectProgram
{
    public override async Task RunAsync(Run run)
    {
        var (payer, payee) = (run.Grain<IWallet>("-payer"), run.Grain<IWallet>("-payee"));
        foreach (var n in run.CallNumbers)
        {
            var distinctEnds = await payer.Pay(payee, [.. run.Items.Take(run.Scale).Select(_ => new Money(1, "EUR"))]);
            Assert.Equal(1, distinctEnds);
            Assert.Equal((-n * run.Scale, n * run.Scale), (await payer.Balance(), await payee.Balance()));
        }
    }
}
