// The application whose data 0.2.0 stored. This file is compiled against that release to write the data, and against the current
// libraries to read it. Do not change it: it stands for a user's program that stays as it is.
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Tests.Upgrades.Release982f35f;

public enum Priority
{
    Low,
    High,
}

public sealed record Line(string Text, decimal Amount, DateTimeOffset At, Priority Priority, Guid? Reference);

/// <summary>Has a property with the name of the parameter that takes it, so its JSON resembles a message with named arguments.</summary>
public sealed record Memo(string memo);

public sealed class JournalState
{
    public List<Line> Lines { get; set; } = [];

    public Dictionary<string, decimal> Totals { get; init; } = [];

    public HashSet<Priority> Priorities { get; set; } = [];

    public byte[] Signature { get; set; } = [];

    public List<string> Received { get; set; } = [];
}

[Grain("stored-journal")]
public interface IJournal : IGrain
{
    Task<int> Add(Line line);

    Task SendAll(string receiver, Line line);

    Task SetReminders(DateTimeOffset due, TimeSpan after);

    Task Ring();

    Task RingWithOne(string text);

    Task RingWithSeveral(string text, int count);

    [ReadOnly]
    Task<JournalState> Show();

    [ReadOnly]
    Task<string[]> ListReminders();
}

public sealed class JournalGrain : Grain<JournalState>, IJournal
{
    public JournalGrain() => On<CrateItem>(item => State.Received.Add($"message {item.Sku} {item.Count}"));

    public Task<int> Add(Line line)
    {
        State.Lines.Add(line);
        State.Totals[line.Text] = State.Totals.GetValueOrDefault(line.Text) + line.Amount;
        State.Priorities.Add(line.Priority);
        State.Signature = [0, 255, (byte)State.Lines.Count];
        return Task.FromResult(State.Lines.Count);
    }

    public Task SendAll(string receiver, Line line)
    {
        Send(grains => grains.Tray(receiver).TakeNothing());
        Send(grains => grains.Tray(receiver).TakeNumber(7));
        Send(grains => grains.Tray(receiver).TakeLine(line));
        Send(grains => grains.Tray(receiver).TakeMemo(new Memo("call back")));
        Send(grains => grains.Tray(receiver).TakeCounts(new() { ["counts"] = 4 }));
        Send(grains => grains.Tray(receiver).TakeText(null));
        Send(grains => grains.Tray(receiver).TakeSeveral("book", 3, line, null));
        Send(StoredKinds.Tray, receiver, new CrateItem { Sku = "sent", Count = 5 });
        Send(grains => grains.Crate(receiver, StoredKinds.ReceivingCrate).AddAsync(new CrateItem { Sku = "sent", Count = 6 }));
        return Task.CompletedTask;
    }

    public Task SetReminders(DateTimeOffset due, TimeSpan after)
    {
        RemindAt("none", due, grains => grains.Journal(Identity).Ring());
        RemindAt("one", due, grains => grains.Journal(Identity).RingWithOne("once"));
        RemindAt("several", due, grains => grains.Journal(Identity).RingWithSeveral("several", 2));
        RemindAt("message", due, new CrateItem { Sku = "reminded", Count = 8 });
        RemindEvery("periodic", TimeSpan.FromDays(1), grains => grains.Journal(Identity).RingWithOne("periodic"), after);
        RemindByCalendar("calendar", "0 0 29 2 *", "", grains => grains.Journal(Identity).RingWithOne("calendar"));
        return Task.CompletedTask;
    }

    public Task Ring() => Record("ring");

    public Task RingWithOne(string text) => Record($"ring {text}");

    public Task RingWithSeveral(string text, int count) => Record($"ring {text} {count}");

    public Task<JournalState> Show() => Task.FromResult(State);

    public Task<string[]> ListReminders() => Task.FromResult(Reminders.Select(reminder => reminder.Name).ToArray());

    Task Record(string text)
    {
        State.Received.Add(text);
        return Task.CompletedTask;
    }
}

public sealed class TrayState
{
    public List<string> Received { get; set; } = [];
}

[Grain(StoredKinds.Tray)]
public interface ITray : IGrain
{
    Task TakeNothing();

    Task TakeNumber(int count);

    Task TakeLine(Line line);

    Task TakeMemo(Memo memo);

    Task TakeCounts(Dictionary<string, int> counts);

    Task TakeText(string? text);

    Task TakeSeveral(string sku, int count, Line line, string? note);

    [ReadOnly]
    Task<List<string>> Show();
}

public sealed class TrayGrain : Grain<TrayState>, ITray
{
    public TrayGrain() => On<CrateItem>(item => State.Received.Add($"message {item.Sku} {item.Count}"));

    public Task TakeNothing() => Record("nothing");

    public Task TakeNumber(int count) => Record($"number {count}");

    public Task TakeLine(Line line) => Record($"line {line}");

    public Task TakeMemo(Memo memo) => Record($"memo {memo.memo}");

    public Task TakeCounts(Dictionary<string, int> counts) => Record($"counts {string.Join(',', counts)}");

    public Task TakeText(string? text) => Record($"text {text ?? "null"}");

    public Task TakeSeveral(string sku, int count, Line line, string? note) => Record($"several {sku} {count} {line} {note ?? "null"}");

    public Task<List<string>> Show() => Task.FromResult(State.Received);

    Task Record(string text)
    {
        State.Received.Add(text);
        return Task.CompletedTask;
    }
}

public sealed class CrateGrain : CrateBase<CrateState>
{
    protected override CrateState Add(CrateItem item)
    {
        State.Items[item.Sku] = State.Items.GetValueOrDefault(item.Sku) + item.Count;
        return State;
    }

    protected override CrateState Show() => State;
}

/// <summary>Keeps a short history, so its stored state has both a snapshot and events.</summary>
[Grain(StoredKinds.Events)]
public sealed class CrateEventsGrain : EventSourcedGrain<CrateState>
{
    public CrateEventsGrain()
    {
        Apply<CrateItem>((state, item) => state.Items[item.Sku] = state.Items.GetValueOrDefault(item.Sku) + item.Count);
        On<CrateItem>(item =>
        {
            Raise(item);
            return State;
        });
        OnRead<Empty>(_ => State);
        OnRead<CounterGet>(_ => new StringValue
        {
            Value = string.Join(' ', History.TakeLast(HistorySize).Select(past => $"{past.Position}:{((CrateItem)past.Event).Count}")),
        });
    }

    protected override int HistorySize => 3;
}

public sealed record Invoice(string Customer, long Number, string Status, decimal Total, byte[] Scan, HashSet<string> Tags, string? Note = null);

public static class StoredKinds
{
    public const string Tray = "stored-tray";
    public const string ReceivingCrate = "stored-receiving-crate";
    public const string Events = "stored-events";
    public const string Padding = "stored-padding";

    /// <summary>The kinds that the release hosted. Messages to the other kinds stayed in their senders' outboxes.</summary>
    public static GrainKinds WithoutReceivers() =>
        new GrainKinds().Add<JournalGrain>("stored-journal").Add<CrateGrain>("crate").Add<CrateEventsGrain>(Events).Add<TrayGrain>(Padding);

    public static GrainKinds All() => WithoutReceivers().Add<TrayGrain>(Tray).Add<CrateGrain>(ReceivingCrate);
}
