using ActorCluster.Client;
using ActorCluster.Cluster.Tests.Access;
using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Cluster.Tests.Reads;

/// <summary>
/// Checks that a kept reply equals the reply of a turn, on three nodes with default settings. The tests run with one call in flight,
/// and with so many that the callers confirm their own reads.
/// </summary>
public sealed class KeptReplyTests(KeptReplyTests.Shop shop) : IClassFixture<KeptReplyTests.Shop>
{
    const int Few = 1;
    const int Many = 24;

    readonly string _identity = Guid.NewGuid().ToString("N");

    public enum Change
    {
        Write,
        Transaction,
        TransactionOfAnotherGrain,
        Reminder,
        DeleteState,
        OperatorsEdit,
        OperatorsDeletion,
        Erasure,
        WriteAfterSplit,
    }

    public static TheoryData<int> InFlight => [Few, Many];

    public static TheoryData<Change> Changes => [.. Enum.GetValues<Change>()];

    ActorClusterClient Client => shop.Client;

    IShowcase Showcase => Client.Showcase(_identity);

    string Other => $"other-{_identity}";

    [Fact]
    public async Task Most_calls_of_a_getter_need_no_turn()
    {
        const int Calls = 200;
        await Showcase.SetPrice(1);

        // A busy replica or a new leader needs turns, so a slow machine may need several rounds.
        await UntilAsync(() => CountTurnsAsync(Showcase, Calls), turns => turns is > 0 and < Calls / 4);
    }

    [Theory]
    [MemberData(nameof(Changes))]
    public async Task A_getter_sees_a_change(Change change)
    {
        foreach (var inFlight in (int[])[Few, Many])
        {
            await Showcase.SetPrice(1);
            await AssertPriceAsync(1, inFlight);
            await AssertPriceAsync(await ChangeAsync(change), inFlight);
        }
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task A_callback_sees_the_changes_of_the_open_turn_and_no_later_call_sees_them_after_a_failure(int inFlight)
    {
        await Showcase.SetPrice(1);
        await ReadAsync(inFlight, async caller => Assert.Equal((1, 1), await caller.Showcase(Other).ReadPrices(_identity)));
        Assert.Equal((2, 2), await Showcase.SetPriceAndCallBack(Other, 2, fails: false));

        await Assert.ThrowsAnyAsync<RequestFailedException>(() => Showcase.SetPriceAndCallBack(Other, 3, fails: true));
        await ReadAsync(inFlight, async caller => Assert.Equal((2, 2), await caller.Showcase(Other).ReadPrices(_identity)));
        await AssertPriceAsync(2, inFlight);
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task A_transaction_sees_its_own_changes_and_no_later_call_sees_them_after_an_abort(int inFlight)
    {
        await Showcase.SetPrice(1);
        await AssertPriceAsync(1, inFlight);

        await Assert.ThrowsAsync<ArithmeticException>(() => Client.RunTransactionAsync<int>(async () =>
        {
            await Showcase.SetPrice(2);
            for (var i = 0; i < 3; i++) Assert.Equal((2, 2), (await Showcase.Price(), await Showcase.PriceInOrder()));
            throw new ArithmeticException();
        }));

        await AssertPriceAsync(1, inFlight);
    }

    /// <summary>Only a retry can reorder the calls of one caller, so a round that overlaps an election is not checked.</summary>
    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task Calls_that_a_caller_does_not_await_keep_their_order(int inFlight)
    {
        var showcases = Enumerable.Range(0, inFlight).Select(number => Client.Showcase($"{_identity}-{number}")).ToList();
        await Task.WhenAll(showcases.Select(showcase => showcase.SetPrice(0)));
        for (var price = 1; price <= 10; price++)
        {
            var terms = shop.Terms;
            var seen = await Task.WhenAll(showcases.Select(showcase => PipelineAsync(showcase, price)));
            if (terms == shop.Terms) Assert.All(seen, prices => Assert.Equal((price - 1, price), prices));
        }

        static async Task<(int Before, int After)> PipelineAsync(IShowcase showcase, int price)
        {
            await showcase.PriceInOrder();
            var (before, write, after) = (showcase.PriceInOrder(), showcase.SetPrice(price), showcase.PriceInOrder());
            await write;
            return (await before, await after);
        }
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task Other_arguments_get_another_reply(int inFlight)
    {
        await Showcase.SetPrice(7);
        await ReadAsync(inFlight, async caller =>
        {
            foreach (var count in (int[])[0, 0, 1, 1, 10, 0]) Assert.Equal(7 * count, await caller.Showcase(_identity).PriceOf(count));
        });
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task A_member_that_is_not_stored_shows_the_current_value_of_a_shared_object(int inFlight)
    {
        await Client.Window(_identity).Touch();
        for (var i = 0; i < 3; i++)
        {
            var temperature = ++Weather.Shared.Temperature;
            await ReadAsync(inFlight, async caller => Assert.Equal(temperature, await caller.Window(_identity).Temperature()));
        }
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public async Task A_computed_property_reads_the_clock_for_each_call(int inFlight)
    {
        await Showcase.SetPrice(1);
        await ReadAsync(inFlight, async caller =>
        {
            var before = TimeProvider.System.GetTimestamp();
            Assert.InRange(await caller.Showcase(_identity).Age(), before, long.MaxValue);
        });
    }

    [Theory]
    [MemberData(nameof(InFlight))]
    public Task A_filter_sees_every_call(int inFlight) => ReadAsync(inFlight, async caller =>
    {
        await CallWithPassAsync(caller);
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(() => caller.Doorman(_identity).Guests());
        Assert.Contains("A pass is required.", failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public async Task A_reader_gets_no_kept_reply_of_a_method_that_it_may_not_call()
    {
        await using var cluster = await GuardedApis.Description.Kinds(Shop.AddKinds).StartAsync();
        await using var writer = await cluster.ConnectAsync(await cluster.CreateTokenAsync("writer", AccessRole.Writer), node: 0);
        await using var reader = await cluster.ConnectAsync(await cluster.CreateTokenAsync("reader", AccessRole.Reader), node: 1);
        await writer.Showcase(_identity).SetPrice(1);
        foreach (var inFlight in (int[])[Few, Many])
        {
            await RepeatAsync(inFlight, async () =>
            {
                Assert.Equal((1, 1), (await writer.Showcase(_identity).PriceInOrder(), await reader.Showcase(_identity).Price()));
                await Assert.ThrowsAnyAsync<RequestFailedException>(() => reader.Showcase(_identity).PriceInOrder());
            });
        }
    }

    [Fact]
    public async Task A_kept_reply_does_not_keep_its_ended_activation_alive()
    {
        await using var cluster = await new ClusterBuilder().Partitions(1).DefaultShutdown().Kinds(Shop.AddKinds).Clock(new TimeWithoutSweeps())
            .StartAsync();
        var node = cluster.Nodes[0];
        var showcase = node.Grains.Showcase(_identity);
        await showcase.SetPrice(1);
        await UntilAsync(() => CountTurnsAsync(showcase, calls: 10), turns => turns is > 0 and < 10);
        await showcase.Track();

        await node.Repair.DeactivateAsync("showcase", _identity, Soon);

        // Proto.Actor keeps an actor's last message, so the host refers to the activation that ended last.
        await node.Grains.Showcase(Other).SetPrice(1);
        await node.Repair.DeactivateAsync("showcase", Other, Soon);

        await UntilCollectedAsync(ShowcaseGrain.Tracked[_identity]);
    }

    /// <summary>Calls a getter concurrently, and returns how many turns the activation has had meanwhile.</summary>
    static async Task<long> CountTurnsAsync(IShowcase showcase, int calls)
    {
        var before = (long)await showcase.CountTurns();
        await Task.WhenAll(Enumerable.Range(0, calls).Select(_ => showcase.Price()));
        return (long)await showcase.CountTurns() - before;
    }

    /// <summary>Runs a check three times in each of several workers, so that the later calls can get a kept reply.</summary>
    static Task RepeatAsync(int workers, Func<Task> check) => Task.WhenAll(Enumerable.Range(0, workers).Select(async _ =>
    {
        for (var i = 0; i < 3; i++) await check();
    }));

    /// <summary>
    /// Runs a check from every node and from the client. The followers come first, because their first call can get a kept reply. That of any other
    /// caller has a turn, which would replace an outdated reply before the test sees it.
    /// </summary>
    async Task ReadAsync(int inFlight, Func<IGrainCaller, Task> check)
    {
        var nodes = shop.Nodes.OrderBy(node => MemberFaults.Leads(node, _identity)).Select(IGrainCaller (node) => node.Grains);
        foreach (var caller in nodes.Append(Client)) await RepeatAsync(inFlight, () => check(caller));
    }

    Task AssertPriceAsync(int price, int inFlight) => ReadAsync(inFlight, async caller =>
        Assert.Equal((price, price), (await caller.Showcase(_identity).Price(), await caller.Showcase(_identity).PriceInOrder())));

    async Task CallWithPassAsync(IGrainCaller caller)
    {
        RequestContext.Set("pass", "valid");
        await caller.Doorman(_identity).Guests();
    }

    /// <summary>Changes the price without calling a getter, and returns the new one.</summary>
    async Task<int> ChangeAsync(Change change)
    {
        await (change switch
        {
            Change.Write => Showcase.SetPrice(2),
            Change.Transaction => Showcase.SetBothPrices(Other, 2),
            Change.TransactionOfAnotherGrain => Client.Showcase(Other).SetBothPrices(_identity, 2),
            Change.Reminder => RemindAsync(),
            Change.DeleteState => Showcase.Delete(),
            Change.OperatorsEdit => EditAsync(),
            Change.OperatorsDeletion => Client.Repair.DeleteStateAsync("showcase", _identity, ifVersion: null, Soon),
            Change.Erasure => Client.Repair.EraseAsync(new() { Identity = _identity, Kinds = { "showcase" } }, Soon),
            _ => SplitAndWriteAsync(),
        });
        return change is Change.DeleteState or Change.OperatorsDeletion or Change.Erasure ? 0 : 2;

        async Task RemindAsync()
        {
            await Showcase.SetPriceByReminder(2);
            await UntilAsync(() => Client.Repair.InspectAsync("showcase", _identity, Soon), grain => grain.StateJson.Contains('2'));
        }

        async Task EditAsync()
        {
            var grain = await Client.Repair.InspectAsync("showcase", _identity, Soon);
            await Client.Repair.ReplaceStateAsync("showcase", _identity, """{"Price":2}""", ifVersion: grain.Version, ct: Soon);
        }

        // The grain is the first of the new partition, or stays in the old one if it already is the first.
        async Task SplitAndWriteAsync()
        {
            var hash = (await Client.Admin.WhereAsync("showcase", _identity, Soon)).Hash;
            var partition = shop.Nodes[0].Keyspace.Map!.Find(_identity);
            var split = new ChangePartition { Partition = partition.Id, SplitAt = partition.FirstHash == hash ? hash + 1 : hash };
            await Client.Admin.ChangePartitionAsync(split, Soon);
            await shop.Nodes[0].KnowsAsync(
                members => members.Partitions!.Partitions.Any(next => next.FirstHash == split.SplitAt && next.CarriedBy == 0));
            await Showcase.SetPrice(2);
        }
    }

    public sealed class Shop() : SharedCluster(new ClusterBuilder(3).Partitions(3).DefaultShutdown().Kinds(AddKinds)
        .Connected(new() { RequestTimeout = WaitTimeout, AttemptTimeout = WaitTimeout }))
    {
        /// <summary>Gets a sum that every election changes.</summary>
        public long Terms => Nodes.SelectMany(node => node.Groups).Sum(group => (long)group.Status.Term);

        public static void AddKinds(GrainKinds kinds) => kinds.Add<ShowcaseGrain>("showcase").Add<WindowGrain>("window").Add<DoormanGrain>("doorman");
    }

    /// <summary>The system clock, on which the budget never releases an unused reply. That would also release whatever the reply refers to.</summary>
    sealed class TimeWithoutSweeps : TimeProvider
    {
        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period) =>
            System.CreateTimer(callback, state, period == LiveStateBudget.SweepInterval ? Timeout.InfiniteTimeSpan : dueTime, period);
    }
}
