using System.Collections.Concurrent;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;

namespace Shop.Deployed;

/// <summary>Records everything that the shop does to the outside world.</summary>
public sealed class Effects : ConcurrentQueue<string>
{
    public Task<string> RunAsync(string what)
    {
        Enqueue(what);
        return Task.FromResult(what);
    }
}

public interface ICart : IGrain
{
    Task Fill(string text);

    Task Expire(string reason);

    Task Nudge(string text);
}

/// <summary>No node of this build has a mailer, so its messages stay pending.</summary>
public interface IMailer : IGrain
{
    Task Mail(string address);
}

public sealed record Line(string Sku, string Price);

public sealed class CartState
{
    public string Owner { get; set; } = "";

    public Dictionary<string, Line> Lines { get; set; } = [];

    public Dictionary<string, int> Points { get; set; } = [];
}

public sealed class CartGrain(Effects effects) : Grain<CartState>, ICart
{
    public const int Purchases = 3;

    DurableList<Line> History => GetList<Line>("history");

    DurableDictionary<long, bool> Visits => GetDictionary<long, bool>("visits");

    public Task Fill(string text)
    {
        (State.Owner, State.Lines[text], State.Points[text]) = (text, new Line(text, text), 1);
        History.AddRange(Enumerable.Range(0, Purchases).Select(_ => new Line(text, text)));
        Visits[long.MaxValue] = true;
        Remind("expire", TimeSpan.FromDays(1), to => to.GetGrain<ICart>(Identity).Expire(text));
        Remind("nudge", TimeSpan.FromDays(1), to => to.GetGrain<ICart>(Identity).Nudge(text));
        Send(to => to.GetGrain<IMailer>(Identity).Mail(text));
        return Task.CompletedTask;
    }

    public Task Expire(string reason) => effects.RunAsync("expire");

    public Task Nudge(string text) => effects.RunAsync("nudge");

    protected override Task OnActivateAsync(CancellationToken ct) => effects.RunAsync("activate");
}

public interface ILedger : IGrain
{
    Task Book(string text);
}

public sealed record Booked(string Amount);

public sealed record LedgerState(int Entries)
{
    public LedgerState() : this(0)
    {
    }
}

public sealed class LedgerGrain : EventSourcedGrain<LedgerState, Booked>, ILedger
{
    public Task Book(string text)
    {
        Raise(new Booked(text));
        return Task.CompletedTask;
    }

    protected override LedgerState Apply(LedgerState state, Booked raised) => new(state.Entries + 1);
}

[Grain("meter")]
public sealed class MeterGrain : ReplicatedGrain<CounterState>
{
    public MeterGrain() => On<CounterAdd>(add => new CounterValue { Value = State.Value += add.Amount });
}

/// <summary>It raises so many events that the first one moves from the state to the collection of its history.</summary>
[Grain("gauge")]
public sealed class GaugeGrain : EventSourcedGrain<CounterState>
{
    const int Events = 300;

    public GaugeGrain()
    {
        Apply<CounterAdd>((state, add) => state.Value += add.Amount);
        Apply<CounterValue>((state, set) => state.Value = set.Value);
        On<CounterAdd>(add =>
        {
            Raise(add);
            for (var i = 1; i < Events; i++) Raise(new CounterValue { Value = i });
            return new CounterValue { Value = State.Value };
        });
    }

    protected override int HistorySize => int.MaxValue;
}

public sealed record Order(string Customer, int Parcels);

public sealed record Delivered;

[Workflow("checkout")]
public sealed class Checkout(Effects effects) : Workflow<Order, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, Order order)
    {
        for (var i = 0; i < order.Parcels; i++) await flow.Step("pack", _ => effects.RunAsync("pack"));
        await flow.Step("reserve", _ => effects.RunAsync("reserve"));
        await flow.Step("charge", _ => effects.RunAsync("charge"));
        await flow.Step($"thank {order.Customer}", _ => effects.RunAsync("thank"));
        flow.SetStatus("waiting");
        await flow.WaitForSignal<Delivered>();
        return await flow.Step("close", _ => effects.RunAsync("close"));
    }
}
