using ActorCluster.Grains;

namespace ActorCluster.Engine.Tests.Rules;

public interface IPriceList : IGrain
{
    Task Fill(int count);

    Task<int> PriceOf(int item);

    Task<ListedPrice> Find(int item);

    /// <summary>Returns the first price, and then raises it.</summary>
    [Transaction]
    Task<int> Raise();

    Task<int> RaiseAndCallBack();

    Task<int> RaiseInHelper();

    Task<int> RaiseInOverride();

    Task<int> RaiseByReference();

    Task<int> RaiseByOutArgument();

    Task<int> RaiseByReplacing();
}

public sealed class PriceListState
{
    public Dictionary<int, ListedPrice> Prices { get; init; } = [];

    public Dictionary<int, int> Raised { get; init; } = new() { [0] = 1 };
}

public sealed class ListedPrice
{
    public int Cents;

    public int Next() => Cents++;
}

public abstract class PriceListBase : Grain<PriceListState>
{
    public Task<int> RaiseInOverride() => Task.FromResult(First());

    protected virtual int First() => State.Prices[0].Cents;
}

public sealed class PriceListGrain : PriceListBase, IPriceList
{
    public Task Fill(int count)
    {
        for (var i = 0; i < count; i++) State.Prices[i] = new ListedPrice { Cents = i };
        return Task.CompletedTask;
    }

    public Task<int> PriceOf(int item) => Task.FromResult(State.Prices.TryGetValue(item, out var price) ? price.Cents : -1);

    public Task<ListedPrice> Find(int item) => Task.FromResult(State.Prices[item]);

    public Task<int> Raise() => Task.FromResult(State.Prices[0].Cents++);

    public async Task<int> RaiseAndCallBack()
    {
        State.Prices[0].Cents++;
        return await Grains.PriceList(Identity).PriceOf(0);
    }

    public Task<int> RaiseInHelper() => Task.FromResult(State.Prices[0].Next());

    public Task<int> RaiseByReference() => Task.FromResult(Interlocked.Increment(ref State.Prices[0].Cents));

    public Task<int> RaiseByOutArgument() => Task.FromResult(State.Raised.TryGetValue(0, out State.Prices[0].Cents) ? 1 : 0);

    public Task<int> RaiseByReplacing()
    {
        State.Prices[0] = State.Prices[1];
        return Task.FromResult(0);
    }

    protected override int First() => State.Prices[0].Cents++;
}

/// <summary>A method that provably only reads gets no copy of the state, and every other one does.</summary>
[Collection(nameof(CountsAllocations))]
public sealed class GetterTests : RuleTest
{
    const int Reads = 200;

    IPriceList List => Client.PriceList("a");

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_getter_allocates_as_much_for_a_large_state_as_for_a_small_one(bool returnsObject)
    {
        Options = Options.WithTrustedGetters();
        RunWithList(async () =>
        {
            var small = await AllocatedAsync(records: 30, returnsObject);
            Assert.InRange(await AllocatedAsync(records: 1_000, returnsObject), 0, 1.2 * small);
        });
    }

    [Fact]
    public void The_change_of_a_filter_to_a_returned_part_of_the_state_is_stored()
    {
        Options = Options.WithTrustedGetters();
        Run(kinds => kinds.Add<PriceListGrain>("pricelist").AddFilter(new Surcharge()), async () =>
        {
            await List.Fill(200);
            await List.Find(0);
            Assert.Equal(1, await List.PriceOf(0));
            await Cluster.FailLeaderAsync("a");
            Assert.Equal(1, await List.PriceOf(0));
        });
    }

    [Theory]
    [InlineData(nameof(IPriceList.Raise))]
    [InlineData(nameof(IPriceList.RaiseInHelper))]
    [InlineData(nameof(IPriceList.RaiseInOverride))]
    [InlineData(nameof(IPriceList.RaiseByReference))]
    [InlineData(nameof(IPriceList.RaiseByOutArgument))]
    [InlineData(nameof(IPriceList.RaiseByReplacing))]
    public void The_change_of_a_method_that_resembles_a_getter_is_stored(string method) => RunWithList(async () =>
    {
        await (Task)typeof(IPriceList).GetMethod(method)!.Invoke(List, null)!;
        Assert.Equal(1, await List.PriceOf(0));
        await Cluster.FailLeaderAsync("a");
        Assert.Equal(1, await List.PriceOf(0));
    });

    [Fact]
    public void A_getter_sees_the_uncommitted_changes_of_the_turn_that_it_joins() => RunWithList(async () =>
    {
        Assert.Equal(1, await List.RaiseAndCallBack());
        await Client.RunTransactionAsync(async () =>
        {
            await List.Raise();
            Assert.Equal(2, await List.PriceOf(0));
        });
    });

    void RunWithList(Func<Task> scenario) => Run(kinds => kinds.Add<PriceListGrain>("pricelist"), async () =>
    {
        await List.Fill(200);
        await scenario();
    });

    async Task<long> AllocatedAsync(int records, bool returnsObject)
    {
        var list = Client.PriceList($"{records}");
        await list.Fill(records);
        await list.PriceOf(7);
        var before = GC.GetAllocatedBytesForCurrentThread();
        for (var i = 0; i < Reads; i++) Assert.Equal(7, returnsObject ? (await list.Find(7)).Cents : await list.PriceOf(7));
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    sealed class Surcharge : IIncomingGrainFilter
    {
        public async Task InvokeAsync(IncomingGrainCall call, Func<Task> next)
        {
            await next();
            if (call.Reply is ListedPrice price) price.Cents++;
        }
    }
}
