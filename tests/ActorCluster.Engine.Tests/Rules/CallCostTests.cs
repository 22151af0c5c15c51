using ActorCluster.Grains;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Rules;

public sealed record Bought(Guid Id, string Sku, int Quantity, decimal Price, DateTimeOffset At);

public sealed class RegularState
{
    public long Count { get; set; }

    public List<Bought> Latest { get; set; } = [];
}

public interface IRegular : IGrain
{
    Task<long> Count();

    [ReadOnly]
    Task<long> ReadCount();

    Task Buy(string sku);

    Task CheckOut(string sku, string[] sellers);
}

public sealed class RegularGrain : Grain<RegularState>, IRegular
{
    public const int Kept = 20;

    public Task<long> Count() => Task.FromResult(State.Count);

    public Task<long> ReadCount() => Task.FromResult(State.Count);

    public Task Buy(string sku)
    {
        if (State.Latest.Count == Kept) State.Latest.RemoveAt(0);
        State.Latest.Add(new Bought(Turn.Current!.NewGuid(), sku, 1, 9.99m, Turn.Current.RequestedAt));
        State.Count++;
        return Task.CompletedTask;
    }

    public async Task CheckOut(string sku, string[] sellers)
    {
        await Task.WhenAll(sellers.Select(seller => Grains.Regular(seller).ReadCount()));
        await Grains.Regular(sellers[0]).Buy(sku);
        await Buy(sku);
    }
}

/// <summary>
/// Pins what the calls of the benchmark <c>customers</c> allocate. The budgets exceed its figures, because they include the client and the
/// simulation, and because no call shares a frame or a log entry here.
/// </summary>
[Collection(nameof(CountsAllocations))]
public sealed class CallCostTests : RuleTest
{
    const int Calls = 100;

    static readonly string[] Sellers = ["s1", "s2", "s3", "s4", "s5"];

    readonly ITestOutputHelper _output;

    public CallCostTests(ITestOutputHelper output)
    {
        _output = output;
        Options = Options.WithTrustedGetters();
    }

    [Fact]
    public void Returning_a_number_stays_within_its_budget() => AssertBudget(11_000, customer => customer.Count());

    [Fact]
    public void A_purchase_stays_within_its_budget() => AssertBudget(35_000, customer => customer.Buy("sku-1234"));

    [Fact]
    public void A_checkout_stays_within_its_budget() => AssertBudget(150_000, customer => customer.CheckOut("sku-1234", Sellers));

    void AssertBudget(long budget, Func<IRegular, Task> call) => Run(kinds => kinds.Add<RegularGrain>("regular"), async () =>
    {
        foreach (var identity in Sellers.Append("customer"))
        {
            for (var i = 0; i < RegularGrain.Kept; i++) await Client.Regular(identity).Buy("sku-1234");
        }

        var customer = Client.Regular("customer");
        await call(customer);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < Calls; i++) await call(customer);
        var bytes = (GC.GetAllocatedBytesForCurrentThread() - before) / Calls;

        _output.WriteLine($"A call allocates {bytes} bytes.");
        Assert.InRange(bytes, 0, budget);
    });
}
