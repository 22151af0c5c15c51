using ActorCluster.Grains;
using Application;

namespace Banking;

public sealed record Entry(long Operation, int Count, DateTimeOffset At);

public sealed class Profile
{
    public Dictionary<long, decimal> Amounts { get; init; } = [];
}

public sealed class AccountState
{
    public List<Entry> Entries { get; set; } = [];

    public Profile Profile { get; set; } = new();

    public List<Effect> Effects { get; set; } = [];
}

public sealed class AccountGrain : Grain<AccountState>, IAccount
{
    public Task<Receipt> Deposit(long id, int count)
    {
        State.Entries.Add(new(id, count, Now));
        State.Profile.Amounts[id] = State.Profile.Amounts.GetValueOrDefault(id) + count;
        Send(grains => grains.Ledger(Operations.LedgerOf(id)).Record(id, count));
        Send(grains => grains.Ledger(Operations.LedgerOf(id)).Note(new Effect("Note", id, count)));
        Remind($"confirm-{id}", TimeSpan.FromSeconds(5), grains => grains.Account(Identity).Confirm(id, count));
        string[] effects = ["Deposit", "Amounts", "Record", "Note", "Confirm"];
        if (Operations.IsCorrected(id))
        {
            Send(grains => grains.Ledger(Operations.CorrectionOf(id)).Correct(id, count));
            Remind($"expire-{id}", TimeSpan.FromSeconds(20), grains => grains.Account(Identity).Expire(id, count));
            effects = [.. effects, "Correct", "Expire"];
        }

        return Task.FromResult(new Receipt(effects, Version: 1, State.Entries.Count));
    }

    public Task<Receipt> Adjust(long id, int count) => Add("Adjust", id, count);

    public Task Confirm(long id, int count) => Add("Confirm", id, count);

    public Task Expire(long id, int count) => Add("Expire", id, count);

    public Task<List<Effect>> ListEffects() => Task.FromResult<List<Effect>>(
    [
        .. State.Effects,
        .. State.Entries.Select(entry => new Effect("Deposit", entry.Operation, entry.Count)),
        .. State.Profile.Amounts.Select(amount => new Effect("Amounts", amount.Key, (int)amount.Value)),
    ]);

    Task<Receipt> Add(string name, long id, int count)
    {
        State.Effects.Add(new(name, id, count));
        return Task.FromResult(new Receipt([name]));
    }
}

public sealed class LedgerState
{
    public List<Effect> Effects { get; set; } = [];
}

public sealed class LedgerGrain : Grain<LedgerState>, ILedger
{
    public Task Record(long id, int count) => Note(new("Record", id, count));

    public Task Correct(long id, int count) => Note(new("Correct", id, count));

    public Task Note(Effect effect)
    {
        State.Effects.Add(effect);
        return Task.CompletedTask;
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult(State.Effects);
}
