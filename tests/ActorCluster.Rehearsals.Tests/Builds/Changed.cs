using System.Globalization;
using System.Text.Json.Serialization;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using Shop.Deployed;

// Each class is a later version of one in Shop.Deployed, with one change.
namespace Shop.Changed;

public interface ICart : IGrain
{
    Task Expire(string reason);

    Task Nudge(string text);
}

public abstract class CartOf<TState> : Grain<TState> where TState : class, new()
{
    protected DurableList<Line> History => GetList<Line>("history");

    protected DurableDictionary<long, bool> Visits => GetDictionary<long, bool>("visits");

    public Task Expire(string reason) => Task.CompletedTask;

    public Task Nudge(string text) => Task.CompletedTask;
}

public sealed record RenamedState(string Customer = "", Dictionary<string, Line>? Lines = null, Dictionary<string, int>? Points = null)
{
    public RenamedState() : this("")
    {
    }
}

public sealed class RenamedMember : CartOf<RenamedState>, ICart;

public sealed record EarlierLine(string Sku);

public sealed class EarlierState
{
    public string Owner { get; set; } = "";

    public Dictionary<string, EarlierLine> Lines { get; set; } = [];
}

public sealed class EarlierCart : Grain<EarlierState>, ICart
{
    DurableList<EarlierLine> History => GetList<EarlierLine>("history");

    DurableDictionary<long, bool> Visits => GetDictionary<long, bool>("visits");

    public Task Expire(string reason) => Task.FromResult(History.Count);

    public Task Nudge(string text) => Task.FromResult(Visits.Count);
}

public sealed class EarlierMeter : ReplicatedGrain<Google.Protobuf.WellKnownTypes.Empty>;

public static class Migrations
{
    public static RenamedState ParseOwner(CartState old) => new($"Customer {int.Parse(old.Owner, CultureInfo.InvariantCulture)}");
}

public sealed class CompatibleState
{
    [JsonPropertyName("Owner")]
    public string Customer { get; set; } = "";

    public Dictionary<string, Line> Lines { get; set; } = [];

    [JsonIgnore]
    public int Points { get; set; }

    public bool IsBlocked { get; set; }
}

public sealed class Compatible : CartOf<CompatibleState>, ICart
{
    [Transaction]
    public new Task Expire(string reason) => Task.CompletedTask;
}

public sealed class Stateless : InMemoryGrain, ICart
{
    [Transaction(TransactionOption.Join)]
    public Task Expire(string reason) => Task.CompletedTask;

    public Task Nudge(string text) => Task.CompletedTask;
}

public sealed record PricedLine(string Sku, decimal Price);

public sealed class RetypedState
{
    public Dictionary<string, PricedLine> Lines { get; set; } = [];
}

public sealed class ChangedType : CartOf<RetypedState>, ICart;

public sealed record Points(int Total);

public sealed class TotalState
{
    public string Owner { get; set; } = "";

    public Dictionary<string, Line> Lines { get; set; } = [];

    public Points? Points { get; set; }
}

public sealed class ClassForDictionary : CartOf<TotalState>, ICart;

public sealed class ChangedCollections : Grain<CartState>, ICart
{
    readonly DurableList<PricedLine> _history;
    readonly DurableDictionary<int, bool> _visits;

    public ChangedCollections() => (_history, _visits) = (GetList<PricedLine>("history"), GetDictionary<int, bool>("visits"));

    public Task Expire(string reason) => Task.FromResult(_history.Count);

    public Task Nudge(string text) => Task.FromResult(_visits.Count);
}

public sealed class OtherCollections : Grain<CartState>, ICart
{
    DurableList<Line> Purchases => GetList<Line>("purchases");

    DurableQueue<long> Visits => GetQueue<long>("visits");

    public Task Expire(string reason) => Task.FromResult(Purchases.Count);

    public Task Nudge(string text) => Task.FromResult(Visits.Count);
}

[WireName("Shop.Deployed.ICart")]
public interface ILeanCart : IGrain
{
    Task Nudge(int times);
}

public sealed class ChangedMethods : CartOf<CartState>, ILeanCart
{
    public Task Nudge(int times) => Task.CompletedTask;
}

public sealed class Mailer(Effects effects) : Grain<CartState>, IMailer
{
    public Task Mail(string address) => effects.RunAsync("mail");
}

[WireName("Shop.Deployed.IMailer")]
public interface IFormalMailer : IGrain
{
    Task Mail(string address, string salutation);
}

public sealed class RequiredArgument : Grain<CartState>, IFormalMailer
{
    public Task Mail(string address, string salutation) => Task.CompletedTask;
}

public sealed record Priced(decimal Amount);

public sealed class ChangedEvent : EventSourcedGrain<LedgerState, Priced>, ILedger
{
    public Task Book(string text) => Task.CompletedTask;

    protected override LedgerState Apply(LedgerState state, Priced raised) => state;
}

public sealed class ForgottenEvent : EventSourcedGrain<CounterState>
{
    public ForgottenEvent() => Apply<CounterValue>((state, set) => state.Value = set.Value);
}

/// <summary>The first field of this message is a string instead of a number.</summary>
public sealed class ChangedField : ReplicatedGrain<GrainRef>;

[Workflow("checkout")]
public sealed class ReorderedSteps(Effects effects) : Workflow<Order, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, Order order)
    {
        for (var i = 0; i < order.Parcels; i++) await flow.Step("pack", _ => effects.RunAsync("pack"));
        await flow.Step("charge", _ => effects.RunAsync("charge"));
        return await flow.Step("reserve", _ => effects.RunAsync("reserve"));
    }
}

[Workflow("checkout")]
public sealed class OtherOperations(Effects effects) : Workflow<Order, string>
{
    public override async Task<string> RunAsync(WorkflowContext flow, Order order)
    {
        if (order.Parcels > 0) throw new InvalidOperationException(order.Customer);
        await flow.Step("reserve", _ => effects.RunAsync("reserve"));
        await flow.Step("charge", _ => effects.RunAsync("charge"));
        return await flow.Step("close", _ => effects.RunAsync("close"));
    }
}

[Workflow("checkout", Version = 2)]
public sealed class SecondVersion : Workflow<Order, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, Order order) => Task.FromResult("");
}

[Workflow("checkout")]
public sealed class EndlessLoop(CancellationTokenSource release) : Workflow<Order, string>
{
    public override Task<string> RunAsync(WorkflowContext flow, Order order)
    {
        while (!release.IsCancellationRequested) Thread.Yield();
        return Task.FromResult("");
    }
}
