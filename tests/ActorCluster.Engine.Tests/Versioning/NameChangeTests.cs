using System.Text.Json.Serialization;
using ActorCluster.Engine.Tests.Grains;
using ActorCluster.Grains;
using ActorCluster.Grains.Actors;
using ActorCluster.Simulation.Grains;

namespace ActorCluster.Engine.Tests.Versioning;

/// <summary>Calls, sends, reminders and timers survive a moved or renamed interface, a renamed method and a changed return type.</summary>
public sealed class NameChangeTests
{
    [Fact]
    public async Task Both_versions_call_both_versions_after_a_move_and_a_rename()
    {
        using var old = GrainTest.Of<StockGrain>();
        using var current = GrainTest.Of<WarehouseGrain>();
        Assert.Equal(old.Kind, current.Kind);
        foreach (var host in new[] { old, current })
        {
            await host.Stock("test").Add("book", 2);
            await host.Warehouse("test").Receive("book", 3);
            Assert.Equal((5, 5), (await host.Stock("test").Total(), await host.Warehouse("test").Total()));
        }
    }

    [Fact]
    public async Task Stored_sends_and_reminders_run_after_a_deployment_and_after_a_rollback()
    {
        var isNew = false;
        using var test = new GrainTest(_ => isNew ? new WarehouseGrain() : new StockGrain(), "stock");
        for (var round = 1; round <= 2; round++)
        {
            await test.Stock("test").Schedule();
            isNew = !isNew;
            test.Restart();
            test.Deliver();
            test.Advance(TimeSpan.FromMinutes(2));
            Assert.Equal(110 * round, await test.Stock("test").Total());
        }
    }

    [Fact]
    public async Task A_timer_calls_a_method_by_its_pinned_name()
    {
        using var test = GrainTest.Of<WarehouseGrain>();
        await test.Warehouse("test").Tick();
        test.Advance(TimeSpan.FromSeconds(2));
        Assert.Equal(1, await test.Stock("test").Total());
    }

    [Fact]
    public async Task A_host_accepts_aliases_of_an_interface_and_a_method()
    {
        using var test = GrainTest.Of<DepotGrain>();
        await test.Stock("test").Add("book", 2);
        await new Redirect(test, isReleased: true).Stock("test").Add("book", 3);
        Assert.Equal(5, test.State<Tally>().Count);
        Assert.True((await Assert.ThrowsAnyAsync<GrainCallException>(() => test.Stock("test").Total())).Failure.AwaitsDeployment);
    }

    [Fact]
    public async Task A_changed_return_type_never_fails_after_the_commit()
    {
        using var current = GrainTest.Of<WarehouseGrain>();
        await new Redirect(current, "AddAndCount").Stock("test").Add("book", 2);
        Assert.Equal(2, current.State<Tally>().Count);

        using var old = GrainTest.Of<StockGrain>();
        var error = await Assert.ThrowsAnyAsync<GrainCallException>(() => new Redirect(old, "Add").Warehouse("test").AddAndCount("book", 2));
        Assert.True(error.Failure.AwaitsDeployment);
        Assert.Equal(0, old.State<Tally>().Count);
    }

    [Fact]
    public async Task A_name_that_matches_two_interfaces_is_not_guessed()
    {
        using var test = new GrainTest(_ => new BothGrain(), "stock");
        Assert.Equal((1, 2), (await test.Stock("test").Total(), await test.Warehouse("test").Total()));
        var other = new GrainMethod<int, int>("/Third.IStock/Total", GrainFormat.Json<int>(), GrainFormat.Json<int>());
        Assert.Contains("does not handle",
            (await Assert.ThrowsAnyAsync<GrainCallException>(() => test.CallAsync(other, "stock", "test", 0))).Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("store.front")]
    [InlineData("shop.v1")]
    public async Task A_service_replies_to_a_caller_in_another_package_with_that_package_s_reply(string package)
    {
        using var test = new GrainTest(_ => new PriceGrain(), "cart");
        var moved = CartMethods.Add with { Name = $"/{package}.Cart/Add", Reply = CartMethods.Add.Reply with { Name = $"{package}.Total" } };
        Assert.Equal(7, (await test.CallAsync(moved, "cart", "test", new Item { Price = 7 })).Price);
        // The service can also move without its messages.
        Assert.Equal(8, (await test.CallAsync(moved with { Reply = CartMethods.Add.Reply }, "cart", "test", new Item { Price = 8 })).Price);
    }

    [Fact]
    public async Task Versioned_packages_are_different_contracts()
    {
        using var test = new GrainTest(_ => new VersionedGrain(), "cart");
        Assert.Equal(7, (await test.CallAsync(CartMethods.Add with { Name = "/store.v1.Cart/Add" }, "cart", "test", new Item { Price = 7 })).Price);
        await Assert.ThrowsAnyAsync<GrainCallException>(() =>
            test.CallAsync(CartMethods.Add with { Name = "/shop.v2.Cart/Add" }, "cart", "test", new Item()));
    }

    [Fact]
    public async Task Arguments_that_a_JSON_context_leaves_out_are_not_missing()
    {
        using var test = GrainTest.Of<CompactGrain>();
        Assert.Equal("0 0", await test.Compact("test").Put(0, 0));
        Assert.Equal("0 0 9", await new Redirect(test, "PutMore").Compact("test").Put(0, 0));
        var released = new GrainMethod<Dictionary<string, int>,
        string>($"/{typeof(ICompact).FullName}/Put", GrainFormat.Json<Dictionary<string, int>>(), GrainFormat.Json<string>());
        Assert.Equal("0 2", await test.CallAsync(released, "compact", "test", new() { ["shelf_number"] = 2 }));
    }

    class PriceGrain : CartBase<CartState>
    {
        protected override Total Add(Item message) => new() { Price = message.Price };

        protected override Total Pay(Card message) => new();
    }

    /// <summary>Registers its method as the generator does for the package <c>shop.v1</c>.</summary>
    sealed class VersionedGrain : PriceGrain
    {
        protected override void AddMethods(GrainMethods methods) => methods.Add(
            CartMethods.Add with { Name = "/shop.v1.Cart/Add" }, "Add", (CartBase<CartState> grain, Item item) => ((VersionedGrain)grain).Add(item),
            null!);
    }
}

/// <summary>Version 1.</summary>
public interface IStock : IGrain
{
    Task Add(string sku, int count);

    Task<int> Total();

    Task Schedule();
}

/// <summary>Version 2: another namespace, another interface name, a renamed method, a renamed parameter and an added one.</summary>
[WireName("Moved.Elsewhere.IStock")]
public interface IWarehouse : IGrain
{
    [WireName("Add")]
    Task Receive(string sku, [WireName("count")] int quantity, int factor = 1);

    Task<int> AddAndCount(string sku, int count);

    Task<int> Total();

    Task Schedule();

    Task Tick();
}

[Grain("stock"), WireAlias("IStock")]
public interface IDepot : IGrain
{
    [WireAlias("Add")]
    Task Put(string sku, int count);
}

[GrainJson(typeof(CompactJson))]
public interface ICompact : IGrain
{
    Task<string> Put(int itemCount, int shelfNumber = 5);

    Task<string> PutMore(int itemCount, int shelfNumber = 5, int rowNumber = 9);
}

[JsonSourceGenerationOptions(DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingDefault,
    PropertyNamingPolicy = JsonKnownNamingPolicy.SnakeCaseLower)]
[JsonSerializable(typeof(string))]
partial class CompactJson : JsonSerializerContext;

sealed class CompactGrain : Grain<Tally>, ICompact
{
    public Task<string> Put(int itemCount, int shelfNumber) => Task.FromResult($"{itemCount} {shelfNumber}");

    public Task<string> PutMore(int itemCount, int shelfNumber, int rowNumber) => Task.FromResult($"{itemCount} {shelfNumber} {rowNumber}");
}

class StockGrain : Grain<Tally>, IStock
{
    public Task Add(string sku, int count) => Task.FromResult(State.Count += count);

    public Task<int> Total() => Task.FromResult(State.Count);

    public Task Schedule()
    {
        Send(grains => grains.Stock(Identity).Add("book", 10));
        Remind("restock", TimeSpan.FromMinutes(1), grains => grains.Stock(Identity).Add("book", 100));
        return Task.CompletedTask;
    }
}

class WarehouseGrain : Grain<Tally>, IWarehouse
{
    public Task Receive(string sku, int quantity, int factor) => Task.FromResult(State.Count += quantity * factor);

    public Task<int> AddAndCount(string sku, int count) => Task.FromResult(State.Count += count);

    public Task<int> Total() => Task.FromResult(State.Count);

    public Task Schedule()
    {
        Send(grains => grains.Warehouse(Identity).Receive("book", 10));
        Remind("restock", TimeSpan.FromMinutes(1), grains => grains.Warehouse(Identity).Receive("book", 100));
        return Task.CompletedTask;
    }

    public Task Tick()
    {
        StartTimer(TimeSpan.FromSeconds(1), Timeout.InfiniteTimeSpan, grains => grains.Warehouse(Identity).Receive("book", 1));
        return Task.CompletedTask;
    }
}

sealed class DepotGrain : Grain<Tally>, IDepot
{
    public Task Put(string sku, int count) => Task.FromResult(State.Count += count);
}

sealed class BothGrain : WarehouseGrain, IStock, IWarehouse
{
    public Task Add(string sku, int count) => Task.CompletedTask;

    Task<int> IStock.Total() => Task.FromResult(1);

    Task<int> IWarehouse.Total() => Task.FromResult(2);
}
