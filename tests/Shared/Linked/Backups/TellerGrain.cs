using System.Collections.Concurrent;
using ActorCluster.Grains;

namespace ActorCluster.Testing.Backups;

/// <summary>An account whose transfers use a transaction, a collection and a message. Its receipts go to a second grain of this kind.</summary>
public interface ITeller : IGrain
{
    [Transaction]
    Task Transfer(string to, long id);

    Task Credit(long amount);

    Task Receive(long id);

    /// <summary>Credits 1 in a timer, which is due immediately.</summary>
    Task CreditInTimer();

    /// <summary>Changes collections and reminders, or deletes everything, depending on the step.</summary>
    Task Churn(int step, string key, string value);

    [ReadOnly]
    Task<(long Balance, long[] Ids)> Statement();
}

public sealed class TellerState
{
    public long Balance { get; set; }
}

public sealed class TellerGrain : Grain<TellerState>, ITeller
{
    /// <summary>Gets or sets the account whose receipts fail, so that they stay pending.</summary>
    public static string Blocked { get; set; } = "";

    /// <summary>Gets the IDs of the turns in which each inbox has got a receipt, also in vain.</summary>
    public static ConcurrentQueue<(string Inbox, string TurnId, Guid Guid)> Receipts { get; } = new();

    public static string InboxOf(string account) => $"{account} inbox";

    /// <summary>The ID is also the amount, so that no two partial transfers cancel each other out.</summary>
    public async Task Transfer(string to, long id)
    {
        await Grains.Teller(to).Credit(id);
        State.Balance -= id;
        GetList<long>("ids").Add(id);
        Send(grains => grains.Teller(InboxOf(Identity)).Receive(id));
    }

    public Task Credit(long amount)
    {
        State.Balance += amount;
        GetList<long>("credits").Add(amount);
        return Task.CompletedTask;
    }

    public Task Receive(long id)
    {
        if (Identity.StartsWith("traced", StringComparison.Ordinal)) Receipts.Enqueue((Identity, Turn.Current!.Id, Turn.Current.NewGuid()));
        if (Identity == InboxOf(Blocked)) throw new InvalidOperationException("the inbox is blocked");
        GetList<long>("ids").Add(id);
        return Task.CompletedTask;
    }

    public Task CreditInTimer()
    {
        StartTimer(TimeSpan.Zero, Timeout.InfiniteTimeSpan, () => Credit(1));
        return Task.CompletedTask;
    }

    public Task Churn(int step, string key, string value)
    {
        var notes = GetDictionary<string, string>("notes");
        switch (step)
        {
            case 0:
                DeleteState();
                break;
            case 1:
                notes.Clear();
                break;
            case 2:
                notes.Remove(key);
                break;
            case 3:
                Remind($"reminder {key}", TimeSpan.FromDays(30), grains => grains.Teller(Identity).Credit(0));
                break;
            case 4:
                // One entry cannot sweep this many rows, so dropping them leaves garbage.
                for (var i = 0; i < 600; i++) notes[$"{key}{i}"] = key;
                break;
            default:
                notes[key] = value;
                break;
        }

        return Task.CompletedTask;
    }

    public Task<(long Balance, long[] Ids)> Statement() => Task.FromResult((State.Balance, GetList<long>("ids").ToArray()));
}
