using ActorCluster.Grains;

namespace ActorCluster.Testing.Transactions;

/// <summary>A balance and a list. Every third purse keeps its list in a durable collection, and the others keep it in their state.</summary>
public interface IPurse : IGrain
{
    Task Add(int amount);

    [Transaction]
    Task Pay(string to, int amount);

    [Transaction]
    Task PayEach(string[] payees, int amount);

    [ReadOnly]
    Task<int> Balance();

    Task Append(long value);

    [ReadOnly]
    Task<long[]> Values();

    /// <summary>Reads one list, and then appends a value to this list and to others.</summary>
    [Transaction]
    Task<long[]> ReadAndAppend(string read, string[] others, long value);

    /// <summary>Pays from a reminder and from a one-way message, both of which commit only with the caller's transaction.</summary>
    Task PayLater(string to, int amount);
}

public sealed class PurseState
{
    public const int Opening = 100;

    [Indexed]
    public int Balance { get; set; } = Opening;

    public List<long> Values { get; init; } = [];
}

[GrainException]
public sealed class OverdrawnException() : Exception("The balance is too low.");

public sealed class PurseGrain : Grain<PurseState>, IPurse
{
    public Task Add(int amount) => (State.Balance += amount) < 0 ? throw new OverdrawnException() : Task.CompletedTask;

    /// <remarks>The deposit comes first, so that an overdraft has something to undo.</remarks>
    public async Task Pay(string to, int amount)
    {
        await Grains.Purse(to).Add(amount);
        await Add(-amount);
    }

    public async Task PayEach(string[] payees, int amount)
    {
        foreach (var payee in payees) await Pay(payee, amount);
    }

    public Task<int> Balance() => Task.FromResult(State.Balance);

    public Task Append(long value)
    {
        if (Identity[^1] % 3 == 0) GetList<long>("values").Add(value);
        else State.Values.Add(value);
        return Task.CompletedTask;
    }

    public Task<long[]> Values() => Task.FromResult(GetList<long>("values").Concat(State.Values).ToArray());

    public async Task<long[]> ReadAndAppend(string read, string[] others, long value)
    {
        var values = await Grains.Purse(read).Values();
        await Task.WhenAll(others.Select(other => Grains.Purse(other).Append(value)).Append(Append(value)));
        return values;
    }

    public Task PayLater(string to, int amount)
    {
        Remind(to, TimeSpan.FromMilliseconds(50), grains => grains.Purse(Identity).Pay(to, amount));
        Send(grains => grains.Purse(to).Pay(Identity, amount));
        return Task.CompletedTask;
    }
}
