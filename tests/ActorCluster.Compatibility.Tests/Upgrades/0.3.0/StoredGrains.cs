// The application whose data 0.3.0 stored. This file is compiled against that release to write the data, and against the current
// libraries to read it. Do not change it: it stands for a user's program that stays as it is.
using ActorCluster.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tests.Upgrades.ReleaseCa740df6;

public sealed record Article(string Sku, int Count);

public sealed record Restocked(string Sku, decimal Price);

public interface IKioskWatcher : IGrainObserver
{
    void Stocked(Article article);
}

[GrainIndex(nameof(Region), nameof(Units))]
public sealed class KioskState
{
    public string Region { get; set; } = "";

    public string Description { get; set; } = "";

    [Indexed]
    public int Units { get; set; }

    public ObserverManager<IKioskWatcher> Watchers { get; set; } = new();
}

public sealed record KioskView(string Description, int Units, int Watchers, Article[] Stock, string[] Log, string[] Queue);

[Grain(StoredKinds.Kiosk)]
public interface IKiosk : IGrain
{
    Task Open(string region, string description);

    Task<int> Stock(Article article);

    Task<string> SellOldest();

    Task Watch(IKioskWatcher watcher);

    [ReadOnly]
    Task<KioskView> Show();
}

public sealed class KioskGrain : Grain<KioskState>, IKiosk
{
    DurableDictionary<string, Article> Articles => GetDictionary<string, Article>("articles");

    DurableList<string> Log => GetList<string>("log");

    DurableQueue<string> Queue => GetQueue<string>("queue");

    public Task Open(string region, string description)
    {
        State.Region = region;
        State.Description = description;
        return Task.CompletedTask;
    }

    public Task<int> Stock(Article article)
    {
        Articles[article.Sku] = article;
        Log.Add(article.Sku);
        Queue.Enqueue(article.Sku);
        State.Units += article.Count;
        State.Watchers.Notify(watcher => watcher.Stocked(article));
        return Task.FromResult(State.Units);
    }

    public Task<string> SellOldest()
    {
        var sku = Queue.Dequeue();
        State.Units -= Articles[sku].Count;
        Articles.Remove(sku);
        return Task.FromResult(sku);
    }

    public Task Watch(IKioskWatcher watcher)
    {
        State.Watchers.Subscribe(watcher);
        return Task.CompletedTask;
    }

    public Task<KioskView> Show() => Task.FromResult(new KioskView(
        State.Description, State.Units, State.Watchers.Count, [.. Articles.Select(entry => entry.Value)], [.. Log], [.. Queue]));
}

public sealed class KioskWatcher : IKioskWatcher
{
    readonly TaskCompletionSource<Article> _first = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public Task<Article> First => _first.Task;

    public void Stocked(Article article) => _first.TrySetResult(article);
}

public sealed class PigeonholeState
{
    public List<string> Received { get; set; } = [];
}

[Grain(StoredKinds.Pigeonhole)]
public interface IPigeonhole : IGrain
{
    Task Schedule(DateTimeOffset due);

    Task Take(string text, int number);

    /// <summary>Throws while the data is written, so its messages and reminders become dead letters.</summary>
    Task TakeFragile(string text, int number);

    [ReadOnly]
    Task<List<string>> Show();

    [ReadOnly]
    Task<string[]> ListReminders();
}

public sealed class PigeonholeGrain : Grain<PigeonholeState>, IPigeonhole
{
    public PigeonholeGrain() => OnEvent<Restocked>(restocked => State.Received.Add($"{restocked.Sku} at {restocked.Price}"));

    public bool IsBroken { get; init; }

    public Task Schedule(DateTimeOffset due)
    {
        Send(grains => grains.Pigeonhole(Identity, StoredKinds.Undeployed).Take("pending", 1));
        Send(grains => grains.Pigeonhole(Identity, StoredKinds.Undeployed).Take("pending", 2));
        RemindAt("once", due, grains => grains.Pigeonhole(Identity).Take("once", 3));
        RemindEvery("daily", TimeSpan.FromDays(1), grains => grains.Pigeonhole(Identity).Take("daily", 4), due - Now);
        Send(grains => grains.Pigeonhole(Identity).TakeFragile("dead message", 5));
        RemindAt("fragile", Now, grains => grains.Pigeonhole(Identity).TakeFragile("dead tick", 6));
        return Task.CompletedTask;
    }

    public Task Take(string text, int number)
    {
        State.Received.Add($"{text} {number}");
        return Task.CompletedTask;
    }

    public Task TakeFragile(string text, int number) =>
        IsBroken ? throw new InvalidOperationException("The handler is broken.") : Take(text, number);

    public Task<List<string>> Show() => Task.FromResult(State.Received);

    public Task<string[]> ListReminders() => Task.FromResult(Reminders.Select(reminder => reminder.Name).ToArray());
}

public sealed class VaultState
{
    [Indexed]
    public int Balance { get; set; }
}

[Grain(StoredKinds.Vault)]
public interface IStoredVault : IGrain
{
    Task Add(int amount, bool hasEffects);

    [Transaction]
    Task Pay(string payee, int amount, bool hasEffects);

    [ReadOnly]
    Task<int> Balance();

    [ReadOnly]
    Task<int[]> Receipts();
}

public sealed class StoredVaultGrain : Grain<VaultState>, IStoredVault
{
    public Task Add(int amount, bool hasEffects)
    {
        State.Balance += amount;
        if (!hasEffects) return Task.CompletedTask;
        GetList<int>("receipts").Add(amount);
        Send(grains => grains.Pigeonhole(Identity).Take("paid", amount));
        return Task.CompletedTask;
    }

    public Task Pay(string payee, int amount, bool hasEffects)
    {
        State.Balance -= amount;
        return Grains.StoredVault(payee).Add(amount, hasEffects);
    }

    public Task<int> Balance() => Task.FromResult(State.Balance);

    public Task<int[]> Receipts() => Task.FromResult(GetList<int>("receipts").ToArray());
}

[Grain(StoredKinds.Tally)]
public sealed class StoredTallyGrain : EventSourcedGrain<Int64Value>
{
    public const int HistoryLength = 200;

    public StoredTallyGrain()
    {
        Apply<Int32Value>((sum, added) => sum.Value += added.Value);
        On<Int32Value>(added =>
        {
            Raise(added);
            return State;
        });
        OnRead<Empty>(_ => new StringValue
        {
            Value = string.Join(' ', History.TakeLast(HistoryLength).Select(past => $"{past.Position}:{((Int32Value)past.Event).Value}")),
        });
    }

    protected override int HistorySize => HistoryLength;
}

public static class StoredKinds
{
    public const string Kiosk = "stored-kiosk";
    public const string Pigeonhole = "stored-pigeonhole";
    public const string Vault = "stored-vault";
    public const string Tally = "stored-tally";

    /// <summary>The release did not host this kind, so its messages stayed in their senders' outboxes.</summary>
    public const string Undeployed = "stored-undeployed";

    public static GrainKinds ForWriting() => Common().Add(Pigeonhole, () => new PigeonholeGrain { IsBroken = true });

    public static GrainKinds All() => Common().Add<PigeonholeGrain>(Pigeonhole).Add<PigeonholeGrain>(Undeployed);

    static GrainKinds Common() => new GrainKinds().Add<KioskGrain>(Kiosk).Add<StoredVaultGrain>(Vault).Add<StoredTallyGrain>(Tally);
}
