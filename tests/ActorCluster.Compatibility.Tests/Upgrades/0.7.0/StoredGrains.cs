// This file is compiled against 0.7.0 to write the data, and against the current libraries to read it. Keep its names, which the data contains.
using ActorCluster.Grains;

namespace ActorCluster.Tests.Upgrades.Release2c7ade7c;

public sealed class LedgerState
{
    public List<string> Entries { get; set; } = [];
}

[Grain(StoredKinds.Ledger)]
public interface IBillingLedger : IGrain
{
    /// <summary>Returns the number of entries.</summary>
    Task<int> Book(string entry);

    [ReadOnly]
    Task<List<string>> Show();
}

public sealed class BillingLedgerGrain : Grain<LedgerState>, IBillingLedger
{
    public Task<int> Book(string entry)
    {
        State.Entries.Add(entry);
        return Task.FromResult(State.Entries.Count);
    }

    public Task<List<string>> Show() => Task.FromResult(State.Entries);
}

/// <summary>The mail service, which is down while the release runs.</summary>
public interface IBillingMail
{
    void Connect(string bill);

    void Send(string bill);
}

[Grain(StoredKinds.Biller)]
public interface IBiller : IGrain
{
    /// <summary>Pays to the ledger that has the same identity, and then sends a mail.</summary>
    Task Bill();

    Task BillByMessage(string biller);

    Task BillByReminder();

    /// <summary>Sends three messages to a kind that the release does not host. The second has an idempotency key.</summary>
    Task Report(string suffix);

    Task Schedule(DateTimeOffset due);

    Task Note(string text);

    [ReadOnly]
    Task<List<string>> Show();

    [ReadOnly]
    Task<List<DateTimeOffset>> ShowTimes();
}

public sealed class BillerGrain(IBillingMail mail) : Grain<LedgerState>, IBiller
{
    DurableDictionary<DateTimeOffset, string> Times => GetDictionary<DateTimeOffset, string>("times");

    public async Task Bill()
    {
        mail.Connect(Identity);
        await Grains.BillingLedger(Identity).Book("paid");
        mail.Send(Identity);
        State.Entries.Add("billed");
    }

    public Task BillByMessage(string biller)
    {
        Send(grains => grains.Biller(biller).Bill());
        return Task.CompletedTask;
    }

    public Task BillByReminder()
    {
        Remind("bill", TimeSpan.FromMilliseconds(1), grains => grains.Biller(Identity).Bill());
        return Task.CompletedTask;
    }

    public Task Report(string suffix)
    {
        Send(grains => grains.BillingLedger(Identity, StoredKinds.Undeployed).Book($"first{suffix}"));
        Send(grains => grains.Once($"report-{Identity}").BillingLedger(Identity, StoredKinds.Undeployed).Book("keyed"));
        Send(grains => grains.BillingLedger(Identity, StoredKinds.Undeployed).Book($"last{suffix}"));
        return Task.CompletedTask;
    }

    public Task Schedule(DateTimeOffset due)
    {
        RemindAt("once", due, grains => grains.Biller(Identity).Note("once"));
        RemindEvery("daily", TimeSpan.FromDays(1), grains => grains.Biller(Identity).Note("daily"), first: due - Turn.Current!.RequestedAt);
        RemindByCalendar("yearly", $"{due.Minute} {due.Hour} {due.Day} {due.Month} *", "UTC", grains => grains.Biller(Identity).Note("yearly"));
        foreach (var time in StoredTables.Instants) Times[time] = "scheduled";
        return Task.CompletedTask;
    }

    public Task Note(string text)
    {
        State.Entries.Add(text);
        return Task.CompletedTask;
    }

    public Task<List<string>> Show() => Task.FromResult(State.Entries);

    public Task<List<DateTimeOffset>> ShowTimes() => Task.FromResult(Times.Select(entry => entry.Key).ToList());
}

public static class StoredKinds
{
    public const string Ledger = "billing-ledger";
    public const string Biller = "biller";

    /// <summary>A second kind of ledger, which only the current version hosts.</summary>
    public const string Undeployed = "billing-archive";

    public static GrainKinds Of(IBillingMail mail) => new GrainKinds().Add<BillingLedgerGrain>(Ledger).Add(Biller, () => new BillerGrain(mail));
}
