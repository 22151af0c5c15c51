using System.Collections.Concurrent;
using System.Collections.Frozen;
using System.Collections.Immutable;
using Xunit.Abstractions;

namespace ActorCluster.Engine.Tests.Copies;

/// <summary>A call allocates nothing for the data that it leaves alone, although it searches that data for old copies.</summary>
[Collection(nameof(CountsAllocations))]
[Trait(Suite.Name, Suite.Full)]
public sealed class FieldCostTests(ITestOutputHelper output) : WorkshopTest
{
    /// <summary>How many more bytes an operation may allocate than it does with one entry.</summary>
    const int Budget = 4096;

    static readonly Dictionary<string, (int Size, Func<int, object> Create)> Inputs = new()
    {
        ["catalog"] = (20_000, Catalog),
        ["frozen catalog"] = (2000, size => Catalog(size).ToFrozenDictionary()),
        ["concurrent catalog"] = (2000, size => new ConcurrentDictionary<string, Product>(Catalog(size))),
        ["records"] = (1000, size => Products(size).ToList()),
        ["tuples"] = (1000, size => Products(size).Index().ToArray()),
        ["service"] = (2000, size => new PriceService(Catalog(size))),
    };

    public static TheoryData<string> InputNames => [.. Inputs.Keys];

    [Theory]
    [MemberData(nameof(InputNames))]
    public void An_activation_and_its_calls_do_not_pay_for_a_large_field(string input) =>
        HasBudget(Inputs[input].Size, async size =>
        {
            var shared = Inputs[input].Create(size);
            await Call(me => me.Kept = shared);
            var grains = 0;
            return await BytesOf(async () =>
            {
                await Call(me => (me.Kept, me.State.Favorite) = (shared, new Product("own", 1)), $"{size:D6}-{grains++}");
                await Call(me => me.State.Messages++);
                await Read(me => Assert.Null(me.State.Tool));
            });
        });

    [Fact]
    public void Reassigning_an_immutable_set_costs_only_its_new_nodes() => HasBudget(50_000, size =>
    {
        var seen = Enumerable.Range(0, size).ToImmutableHashSet();
        return BytesOf(() => Call(me => me.Kept = seen = seen.Add(--me.State.Messages)));
    });

    [Fact]
    public void Reassigning_an_immutable_list_of_records_costs_only_its_new_nodes() => HasBudget(2000, size =>
    {
        var products = Products(size).ToImmutableList();
        return BytesOf(() => Call(me => me.Kept = products = products.Add(new Product("new", me.State.Messages++))));
    });

    [Fact]
    public void A_timer_does_not_pay_for_what_it_captures() => HasBudget(2000, async size =>
    {
        var catalog = Catalog(size);
        IDisposable? timer = null;
        var ticks = 0;
        await Call(me => timer = me.StartTicks(() => ticks += me.State.Messages + (int)catalog["0"].Price));
        var bytes = await BytesOf(() => Delay(50));
        await Call(_ => timer!.Dispose());
        Assert.InRange(ticks, 10, 30);
        return bytes;
    });

    [Fact]
    public void A_call_next_to_a_suspended_method_does_not_pay_for_a_large_field() => HasBudget(2000, async size =>
    {
        var released = new TaskCompletionSource();
        await Call(me => me.Kept = Catalog(size));
        var suspended = CallReentrant(async me =>
        {
            me.State.Messages++;
            await released.Task;
        });
        var bytes = await BytesOf(() => Call(me => me.State.ById[1] = new Job()));
        await Call(_ => released.SetResult());
        await suspended;
        return bytes;
    });

    /// <summary>Both catalogs exceed the search of an iterator's variables, which must not keep the copies of all its turns for that.</summary>
    [Theory]
    [InlineData(20_000)]
    [InlineData(200_000)]
    public void An_item_of_a_long_stream_does_not_pay_for_a_large_variable(int size) => InWorkshop(async () =>
    {
        var small = await BytesPerItem(1);
        var large = await BytesPerItem(size);
        output.WriteLine($"{small} and {large} bytes");
        Assert.InRange(large, 1, small + (2 * Budget));

        async Task<long> BytesPerItem(int entries)
        {
            await Call(me => me.Kept = Catalog(entries));
            await using var items = Client.Workshop("a").Stream().GetAsyncEnumerator();
            for (var i = 0; i < 50; i++) await Advance();
            return await BytesOf(Advance);

            async Task Advance()
            {
                await Call(me => me.State.Messages++);
                Assert.True(await items.MoveNextAsync());
            }
        }
    });

    [Fact]
    public void A_read_does_not_pay_for_a_cache_of_stored_values() => HasBudget(300, async size =>
    {
        await Call(me => Enumerable.Range(0, size).ToList().ForEach(i => me.Jobs[i] = me.Cache[i] = new Job()));
        return await BytesOf(() => Read(me => Assert.False(me.Jobs[0].IsDone)));
    });

    static IEnumerable<Product> Products(int size) => Enumerable.Range(0, size).Select(i => new Product($"{i}", 1));

    static Dictionary<string, Product> Catalog(int size) => Products(size).ToDictionary(product => product.Sku);

    /// <summary>The cheapest run excludes the cluster's periodic work and the growth of pooled buffers. A simulation has one thread.</summary>
    static async Task<long> BytesOf(Func<Task> operation)
    {
        var least = long.MaxValue;
        for (var i = 0; i < 5; i++)
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            await operation();
            if (i > 0) least = Math.Min(least, GC.GetAllocatedBytesForCurrentThread() - before);
        }

        return least;
    }

    void HasBudget(int size, Func<int, Task<long>> measure) => InWorkshop(async () =>
    {
        long[] bytes = [await measure(1), await measure(size), await measure(10 * size)];
        output.WriteLine($"{string.Join(", ", bytes)} bytes");
        Assert.All(bytes, measured => Assert.InRange(measured, 1, bytes[0] + Budget));
    });

    sealed class PriceService(Dictionary<string, Product> products)
    {
        public Dictionary<string, Product> Products { get; } = products;
    }
}
