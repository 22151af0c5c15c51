using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cluster.Tests.Transfer;

public interface IShelf : IGrain
{
    Task<long> Add(long amount);
    Task<long> AddWhenReleased(long amount);
    Task Furnish(string label);
    Task Fill(int first, int count);
    Task Clear();
    Task Delete();
    Task SendToMissingKind();
    [ReadOnly] Task<long> Total();
    [ReadOnly] Task<int> Boxes();
    [ReadOnly] Task<string> Describe();
}

public sealed class ShelfState
{
    [Indexed]
    public long Total { get; set; }

    public string? Label { get; set; }
}

public sealed class ShelfGrain : Grain<ShelfState>, IShelf
{
    static readonly DateTimeOffset Moment = new(2100, 1, 2, 3, 4, 5, 678, TimeSpan.Zero);

    public static ConcurrentDictionary<string, TaskCompletionSource> Gates { get; } = new(StringComparer.Ordinal);

    DurableDictionary<int, string> Stored => GetDictionary<int, string>("boxes");

    public Task<long> Add(long amount) => Task.FromResult(State.Total += amount);

    public async Task<long> AddWhenReleased(long amount)
    {
        State.Total += amount;
        await Gates.GetOrAdd(Identity, _ => new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
        return State.Total;
    }

    public Task Furnish(string label)
    {
        (State.Label, State.Total) = (label, long.MaxValue - 1);
        RemindAt("once", Moment, grains => grains.Shelf(Identity).Fill(1, 2));
        RemindEvery("daily", TimeSpan.FromDays(1), grains => grains.Shelf(Identity).Add(1), missed: MissedTicks.All);
        RemindByCalendar("leap", "0 0 29 2 *", "UTC", grains => grains.Shelf(Identity).Clear());
        foreach (var key in new[] { label, "", "\ud800" }) GetDictionary<string, int?>("text")[key] = key.Length == 0 ? null : key.Length;
        GetDictionary<Guid, CounterValue>("guid")[new Guid("00112233-4455-6677-8899-aabbccddeeff")] = new CounterValue { Value = 7 };
        GetDictionary<ulong, int>("ulong")[ulong.MaxValue] = 1;
        GetDictionary<DateTimeOffset, int>("time")[Moment.AddTicks(1)] = 2;
        GetDictionary<DateOnly, int>("date")[new DateOnly(2000, 2, 29)] = 3;
        GetDictionary<TimeSpan, int>("span")[TimeSpan.FromHours(-49.5)] = 4;
        GetList<HashSet<string>>("sets").Add(new(StringComparer.OrdinalIgnoreCase) { "a" });
        foreach (var number in new[] { 1, 2, 3 }) GetQueue<int>("queue").Enqueue(number);
        GetQueue<int>("queue").Dequeue();
        return Task.CompletedTask;
    }

    public Task Fill(int first, int count)
    {
        for (var i = first; i < first + count; i++)
        {
            Stored[i] = new string('x', 2000);
            GetList<int>("order").Add(i);
        }

        return Task.CompletedTask;
    }

    public Task Clear()
    {
        Stored.Clear();
        GetList<int>("order").Clear();
        return Task.CompletedTask;
    }

    public Task Delete()
    {
        DeleteState();
        return Task.CompletedTask;
    }

    public Task SendToMissingKind()
    {
        Send("missing", Identity, new CounterAdd());
        return Task.CompletedTask;
    }

    public Task<long> Total() => Task.FromResult(State.Total);

    public Task<int> Boxes() => Task.FromResult(Stored.Keys.SequenceEqual(GetList<int>("order")) ? Stored.Count : -1);

    public Task<string> Describe() => Task.FromResult(string.Join(' ', (object?[])
    [
        State.Label, State.Total, .. Reminders, .. GetQueue<int>("queue"), GetList<HashSet<string>>("sets").Any(set => set.Contains("A")),
        GetDictionary<string, int?>("text").ContainsKey("\ud800"), GetDictionary<DateTimeOffset, int>("time").ContainsKey(Moment.AddTicks(1)),
        .. GetDictionary<Guid, CounterValue>("guid"), .. GetDictionary<ulong, int>("ulong"), .. GetDictionary<DateOnly, int>("date"),
        .. GetDictionary<TimeSpan, int>("span"),
    ]));
}

sealed class LedgerGrain : EventSourcedGrain<CounterState>
{
    public LedgerGrain()
    {
        Apply<CounterAdd>((state, added) => state.Value += added.Amount);
        On<CounterAdd>(Raise);
        OnRead<CounterGet>(_ => new CounterValue { Value = History.Count });
    }
}
