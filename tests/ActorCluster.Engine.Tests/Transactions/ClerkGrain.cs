using ActorCluster.Grains;
using ActorCluster.Tables.Typed;
using ActorCluster.Testing.Transactions;

namespace ActorCluster.Engine.Tests.Transactions;

public sealed record Till(string Name, int Cents);

/// <summary>Runs the transactions of tests that need more than purses.</summary>
public interface IClerk : IGrain
{
    /// <summary>Moves money from a purse to the table item that has this clerk's name.</summary>
    [Transaction]
    Task<int> Collect(string purse, int amount);

    [Transaction(TransactionOption.Create)]
    Task Move(string from, string to, int amount);

    [Transaction(TransactionOption.Join)]
    Task Count();

    [Transaction]
    Task IgnoreOverdraft(string purse);

    [Transaction]
    Task ForgetToAwait(string purse);

    /// <summary>Waits for a purse in a plain turn.</summary>
    Task Tip(string purse);

    /// <summary>Adds a cent to a table item.</summary>
    Task Fill(string till);

    Task MoveInBlock(string from, string to);

    Task CallOwnTransaction();

    Task Retire();
}

public sealed class ClerkState
{
    public int Count { get; set; }
}

public sealed class ClerkGrain(TableClient tables) : Grain<ClerkState>, IClerk
{
    readonly Table<Till> _tills = Tills(tables);

    public static Table<Till> Tills(TableClient tables) => tables.Of("tills", new TableShape<Till>(till => till.Name));

    public async Task<int> Collect(string purse, int amount)
    {
        var till = await _tills[Identity].UpdateAsync("ADD cents :amount", new { amount });
        await Grains.Purse(purse).Add(-amount);
        return till.Cents;
    }

    public Task Move(string from, string to, int amount) => Task.WhenAll(Grains.Purse(from).Add(-amount), Grains.Purse(to).Add(amount));

    public Task Count() => Task.FromResult(++State.Count);

    public async Task IgnoreOverdraft(string purse)
    {
        State.Count++;
        await Assert.ThrowsAsync<OverdrawnException>(() => Grains.Purse(purse).Add(-1_000));
    }

    public Task ForgetToAwait(string purse)
    {
        _ = Grains.Purse(purse).Add(1);
        return Count();
    }

    /// <remarks>It changes the state, because a turn that stores nothing runs again if its reply is late.</remarks>
    public Task Tip(string purse) => Task.WhenAll(Count(), Grains.Purse(purse).Add(1));

    public Task Fill(string till) => _tills[till].UpdateAsync("ADD cents :amount", new { amount = 1 });

    public Task MoveInBlock(string from, string to) => Grains.RunTransactionAsync(() => Move(from, to, 1));

    public Task CallOwnTransaction() => Grains.Clerk(Identity).Move("a", "b", 1);

    public Task Retire()
    {
        DeleteState();
        return Task.CompletedTask;
    }
}
