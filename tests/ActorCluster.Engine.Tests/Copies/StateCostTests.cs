using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Copies;

public interface IReceipts : IGrain
{
    Task Fill(int count);

    Task Replace(int index);

    Task<int> Count();
}

public sealed record Receipt(Guid Id, string Sku, int Quantity);

public sealed record LaterReceipt(Guid Id, string Sku, int Quantity, int Later);

public sealed record CheckedReceipt(Guid Id, string Sku, int Quantity)
{
    public int Quantity { get; init; } = Quantity >= 0 ? Quantity : throw new ArgumentOutOfRangeException(nameof(Quantity));
}

public class Discount
{
    public int Percent { get; set; }
}

public sealed class SeasonalDiscount : Discount;

public class ReceiptsState<TReceipt>
{
    public List<TReceipt> Receipts { get; set; } = [];

    /// <summary>Gives the state's other member a value.</summary>
    public virtual void Touch(IReceipts other)
    {
    }
}

public sealed class StateWithIgnored : ReceiptsState<Receipt>
{
    [JsonIgnore]
    public bool IsDirty { get; set; }

    public override void Touch(IReceipts other) => IsDirty = true;
}

public sealed class StateWithDerived : ReceiptsState<Receipt>
{
    public Discount? Discount { get; set; }

    public override void Touch(IReceipts other) => Discount = new SeasonalDiscount();
}

public sealed class StateWithReference : ReceiptsState<Receipt>
{
    public IReceipts? Other { get; set; }

    public override void Touch(IReceipts other) => Other = other;
}

public sealed class StateWithLocalTime : ReceiptsState<Receipt>
{
    public DateTime Changed { get; set; }

    public override void Touch(IReceipts other) => Changed = new DateTime(2026, 1, 1, 12, 0, 0, DateTimeKind.Local);
}

public sealed class StateWithObject : ReceiptsState<Receipt>
{
    public object? Tag { get; set; } = 1;
}

public sealed class StateWithSetter : ReceiptsState<Receipt>
{
    public string Name { get; set => field = value.Trim(); } = "";
}

public sealed class StateWithNaN : ReceiptsState<Receipt>
{
    public double Average = double.NaN;
}

public sealed class StateWithShared : ReceiptsState<Receipt>
{
    public Receipt? Last { get; set; }

    public override void Touch(IReceipts other) => Last = Receipts[^1];
}

public sealed record OptionalReceipt(Guid Id, [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Sku, int Quantity);

public sealed record LinkedReceipt(Guid Id, Uri Sku, int Quantity);

public sealed class ReceiptsGrain<TState, TReceipt>(Func<int, TReceipt> create) : Grain<TState>, IReceipts
    where TState : ReceiptsState<TReceipt>, new()
{
    int _created;

    public Task Fill(int count)
    {
        while (State.Receipts.Count < count) State.Receipts.Add(create(_created++));
        return Task.CompletedTask;
    }

    public Task Replace(int index)
    {
        var number = _created++;
        // Only a copy can replace a record that has an unknown property.
        State.Receipts[index] = State.Receipts[index] is Receipt { Quantity: < 0 } stored
            ? (TReceipt)(object)(stored with { Quantity = -1 - number })
            : create(number);
        State.Touch(Grains.GetGrain<IReceipts>("other"));
        return Task.CompletedTask;
    }

    public Task<int> Count() => Task.FromResult(State.Receipts.Count);
}

/// <summary>An everyday member adds only its own cost to the calls of a grain with a list of records.</summary>
[Collection(nameof(CountsAllocations))]
public sealed class StateCostTests : RuleTest
{
    const int Calls = 40;

    static readonly string[] Unusual =
        ["ignored", "derived", "reference", "local-time", "checked", "optional", "converted", "object", "setter", "nan", "unknown", "shared"];

    readonly ITestOutputHelper _output;

    public StateCostTests(ITestOutputHelper output)
    {
        _output = output;
        Options = Options.WithTrustedGetters() with { Nodes = 1 };
    }

    [Theory]
    [InlineData(30)]
    [InlineData(1_000)]
    public void One_everyday_member_adds_little_to_what_a_call_allocates(int records) => Run(AddKinds, async () =>
    {
        var plain = await BytesOfAsync("receipts", records);
        List<string> expensive = [];
        foreach (var kind in Unusual)
        {
            var (write, read) = await BytesOfAsync(kind, records);
            if (write > 1.3 * plain.Write || read > 1.3 * plain.Read) expensive.Add($"{kind} allocates {(write, read)} instead of {plain}");
        }

        Assert.True(expensive.Count == 0, string.Join('\n', expensive));
    });

    [Fact]
    public void Replacing_one_of_a_thousand_records_stays_within_its_budget() =>
        Run(AddKinds, async () => Assert.InRange((await BytesOfAsync("receipts", records: 1_000)).Write, 0, 200_000));

    [Theory]
    [InlineData(30)]
    [InlineData(1_000)]
    public void Records_that_all_have_an_unknown_property_are_not_parsed_again(int records) => Run(AddKinds, async () =>
    {
        var stored = Enumerable.Range(0, records).Select(number => new { Id = Guid.Empty, Sku = "sku-1234", Quantity = -number, Later = 1 });
        var json = JsonSerializer.Serialize(new { Receipts = stored });
        await Cluster.Run.Client(0).Repair.ReplaceStateAsync("rolled-back", "a", json, ifVersion: null, allowUnknown: true);

        var declared = await BytesOfAsync("later", records);
        var unknown = await BytesOfAsync("rolled-back", records);

        // Each record needs its own strings and a note of its origin, so that a copy of it can inherit the property.
        Assert.InRange(unknown.Write, 0, 1.7 * declared.Write);
        Assert.InRange(unknown.Read, 0, 1.3 * declared.Read);
    });

    static GrainKinds AddKinds(GrainKinds kinds) => kinds
        .Add("receipts", () => new ReceiptsGrain<ReceiptsState<Receipt>, Receipt>(NewReceipt))
        .Add("ignored", () => new ReceiptsGrain<StateWithIgnored, Receipt>(NewReceipt))
        .Add("derived", () => new ReceiptsGrain<StateWithDerived, Receipt>(NewReceipt))
        .Add("reference", () => new ReceiptsGrain<StateWithReference, Receipt>(NewReceipt))
        .Add("local-time", () => new ReceiptsGrain<StateWithLocalTime, Receipt>(NewReceipt))
        .Add("object", () => new ReceiptsGrain<StateWithObject, Receipt>(NewReceipt))
        .Add("setter", () => new ReceiptsGrain<StateWithSetter, Receipt>(NewReceipt))
        .Add("nan", () => new ReceiptsGrain<StateWithNaN, Receipt>(NewReceipt))
        .Add("shared", () => new ReceiptsGrain<StateWithShared, Receipt>(NewReceipt))
        .Add("unknown", () => new ReceiptsGrain<ReceiptsState<Receipt>, Receipt>(NewReceipt))
        .Add("rolled-back", () => new ReceiptsGrain<ReceiptsState<Receipt>, Receipt>(NewReceipt))
        .Add("later", () => new ReceiptsGrain<ReceiptsState<LaterReceipt>, LaterReceipt>(number => new(Guid.Empty, "sku-1234", number, 1)))
        .Add("optional", () => new ReceiptsGrain<ReceiptsState<OptionalReceipt>, OptionalReceipt>(number => new(Guid.Empty, "sku-1234", number)))
        .Add("converted", () => new ReceiptsGrain<ReceiptsState<LinkedReceipt>, LinkedReceipt>(number => new(Guid.Empty, new("urn:1234"), number)))
        .Add("checked", () => new ReceiptsGrain<ReceiptsState<CheckedReceipt>, CheckedReceipt>(number => new(Guid.Empty, "sku-1234", number)));

    static Receipt NewReceipt(int number) => new(Guid.Empty, "sku-1234", number);

    async Task<(long Write, long Read)> BytesOfAsync(string kind, int records)
    {
        var grain = Client.GetGrain<IReceipts>("a", kind);
        if (kind == "unknown")
            await Cluster.Run.Client(0).Repair.ReplaceStateAsync(kind, "a", """{"Receipts":[],"Later":1}""", ifVersion: null, allowUnknown: true);
        await grain.Fill(records);
        var bytes = (await MeasureAsync(() => grain.Replace(records / 2)), await MeasureAsync(grain.Count));
        _output.WriteLine($"{kind} with {records} records: {bytes}");
        return bytes;

        static async Task<long> MeasureAsync(Func<Task> call)
        {
            await call();
            var before = GC.GetAllocatedBytesForCurrentThread();
            for (var i = 0; i < Calls; i++) await call();
            return (GC.GetAllocatedBytesForCurrentThread() - before) / Calls;
        }
    }
}
