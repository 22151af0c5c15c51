using ActorCluster.Grains;
using Application;

namespace Payments.Accounts;

/// <summary>Version 2 adds <c>Fee</c>, a property of a list element.</summary>
public sealed record Entry(long Operation, int Count, DateTimeOffset At, int? Fee = null);

public sealed class Profile
{
    public Dictionary<long, decimal> Amounts { get; init; } = [];

    /// <summary>Version 2 adds this property of a nested object.</summary>
    public List<Effect> Visits { get; set; } = [];
}

public sealed class AccountState
{
    public List<Entry> Entries { get; set; } = [];

    public Profile Profile { get; set; } = new();

    public List<Effect> Effects { get; set; } = [];

    /// <summary>Version 2 adds this property of the state itself.</summary>
    public List<Effect> Bonuses { get; set; } = [];
}

public sealed class AccountGrain : Grain<AccountState>, IAccount
{
    public Task<Receipt> Deposit(long id, int quantity)
    {
        State.Entries.Add(new(id, quantity, Now, Fee: quantity));
        State.Bonuses.Add(new("Bonuses", id, quantity));
        State.Profile.Visits.Add(new("Visits", id, quantity));
        State.Profile.Amounts[id] = State.Profile.Amounts.GetValueOrDefault(id) + quantity;
        Send(grains => grains.Ledger(Operations.LedgerOf(id)).Record(id, quantity));
        Send(grains => grains.Ledger(Operations.LedgerOf(id)).Note(new Effect("Note", id, quantity)));
        Send(grains => grains.Audit(Operations.LedgerOf(id)).Audit(id, quantity));
        Remind($"confirm-{id}", TimeSpan.FromSeconds(5), grains => grains.Account(Identity).Confirm(id, quantity));
        string[] effects = ["Deposit", "Amounts", "Record", "Note", "Confirm", "Fee", "Bonuses", "Visits", "Audit"];
        if (Operations.IsCorrected(id))
        {
            Send(grains => grains.Ledger(Operations.CorrectionOf(id)).Correct(id, quantity));
            Remind($"expire-{id}", TimeSpan.FromSeconds(20), grains => grains.Account(Identity).Expire(id, quantity));
            effects = [.. effects, "Correct", "Expire"];
        }

        return Task.FromResult(new Receipt(effects, Version: 2, State.Entries.Count));
    }

    public Task<Receipt> Adjust(long id, int quantity) => Add("Adjust", id, quantity);

    public Task<Receipt> Reward(long id, int count) => Add("Reward", id, count);

    public Task Confirm(long id, int count, int factor = 1) => Add("Confirm", id, count * factor);

    public Task Expire(long id, int quantity) => Add("Expire", id, quantity);

    public Task<List<Effect>> ListEffects() => Task.FromResult<List<Effect>>(
    [
        .. State.Effects,
        .. State.Bonuses,
        .. State.Profile.Visits,
        .. State.Entries.Where(entry => entry.Fee is not null).Select(entry => new Effect("Fee", entry.Operation, entry.Fee!.Value)),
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
    public Task Record(long id, int count, int factor = 1) => Note(new("Record", id, count), factor);

    public Task Correct(long id, int quantity) => Note(new("Correct", id, quantity));

    public Task Note(Effect effect, int factor = 1)
    {
        State.Effects.Add(effect with { Count = effect.Count * factor });
        return Task.CompletedTask;
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult(State.Effects);
}

public sealed class AuditGrain : Grain<LedgerState>, IAudit
{
    DurableList<Effect> Effects => GetList<Effect>("effects");

    public Task<Receipt> Audit(long id, int count)
    {
        Effects.Add(new("Audit", id, count));
        return Task.FromResult(new Receipt(["Audit"]));
    }

    public Task<List<Effect>> ListEffects() => Task.FromResult(Effects.ToList());
}
