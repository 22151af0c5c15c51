using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Grains;
using ActorCluster.Protocol.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Tests;
using ActorCluster.Tables.Values;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Cli.Tests;

/// <summary>Real nodes with wrong wall clocks, and the repair of partitions that have followed one.</summary>
public sealed class ClockTests
{
    const int ItemCount = 12;

    static readonly TimeSpan Year = TimeSpan.FromDays(365);

    readonly ShiftedClock _clock = new();
    readonly TableDefinition _table = Orders.Table();

    public ClockTests()
    {
        _table.History = new TableHistory { SinceMs = NowMs, Days = 1 };
        _table.Expiry = new TableIndex { Id = 9, Key = new TableKey { Partition = { new KeyAttribute { Name = "until", Type = KeyType.Number } } } };
    }

    static ulong NowMs => (ulong)TimeProvider.System.GetUtcNow().ToUnixTimeMilliseconds();

    [Fact]
    public async Task A_leader_whose_clock_jumps_deletes_only_what_is_due_and_keeps_its_history()
    {
        await using var cluster = await new ClusterBuilder(3).Node(0, node => node.Clock(_clock)).StartAsync();
        var node = cluster.Nodes[0];
        await UntilAsync(() => node.Keyspace.Led.Any());
        await WriteAsync(node, number: 1, TimeSpan.FromHours(12));

        _clock.Shift(Year);
        await WriteAsync(node, number: 2, TimeSpan.FromHours(-1));
        await UntilAsync(() => CountAsync(node, _table, number: 2), count => count == 0);
        await UntilAsync(() => node.Warnings.Any(warning => warning.Contains("this machine's clock shows", StringComparison.Ordinal)));
        Assert.Equal(ItemCount, await CountAsync(node, _table, number: 1));
        await AssertRestorableAsync(node, number: 3);
    }

    [Fact]
    public async Task A_reset_restores_reminders_history_and_expiry_and_lowers_no_version()
    {
        var brief = new GrainKindOptions { TimeToLive = TimeSpan.FromSeconds(10), Idle = TimeSpan.FromMilliseconds(50) };
        await using var cluster = await new ClusterBuilder().Partitions(1).Kinds(kinds => kinds.Add("ticker", () => new Ticker(), brief))
            .Clock(_clock).StartAsync();
        var node = cluster.Nodes[0];
        _clock.Shift(Year);
        await node.Grains.CallAsync<Empty>("ticker", "ticking", new Empty());
        for (var number = 10; number < 35; number++) await WriteAsync(node, number, 2 * Year);
        _clock.Shift(-Year);
        await node.Grains.CallAsync<Empty>("ticker", "idle", new CounterAdd());
        await UntilAsync(() => node.Repair.InspectAsync("ticker", "idle"), grain => grain.IdleSinceMs > 0);
        await UntilAsync(() => IsAhead(node));
        var before = await node.Repair.InspectAsync("ticker", "ticking");
        var ticks = await TicksAsync();
        var resetMs = NowMs;

        (await new CommandLine(cluster.Addresses[0]).RunAsync("partitions", "reset-time", "--timeout", "60")).Succeeded();

        await UntilAsync(() => !IsAhead(node));
        await UntilAsync(TicksAsync, now => now > ticks + 1);
        Assert.True((await node.Repair.InspectAsync("ticker", "ticking")).Version > before.Version);
        Assert.InRange(await new TableCopy(node.Tables).KnownFromAsync(_table, default), resetMs, NowMs);
        var copy = await AssertRestorableAsync(node, number: 1);
        Assert.Equal(ItemCount, await CountAsync(node, copy, number: 34));
        await UntilAsync(() => node.Repair.InspectAsync("ticker", "idle"), grain => grain.Version == 0);

        async Task<long> TicksAsync() => (await node.Grains.CallAsync<CounterValue>("ticker", "ticking", new CounterGet())).Value;
    }

    static bool IsAhead(ClusterNode node) => node.Warnings.Any(warning => warning.Contains("reset-time", StringComparison.Ordinal));

    static Item[] OrdersOf(int number) => [.. Enumerable.Range(0, ItemCount).Select(customer => Orders.Order($"customer {customer}", number))];

    static async Task<int> CountAsync(ClusterNode node, TableDefinition table, int number) =>
        (await node.Tables.ReadAsync(table, OrdersOf(number), [], default)).Count(read => !read.Item.IsEmpty);

    async Task WriteAsync(ClusterNode node, int number, TimeSpan lifetime)
    {
        var orders = OrdersOf(number);
        var until = (TimeProvider.System.GetUtcNow() + lifetime).ToUnixTimeSeconds();
        foreach (var order in orders) order.Set("until", AttributeValues.Number(TableNumber.Parse($"{until}")));
        await node.Tables.WriteAllAsync(_table, [.. orders.Select(order => Orders.Put(order))], static (_, _) => { }, default);
    }

    /// <summary>Writes items, and returns a copy of the table as of shortly afterward, which must have them.</summary>
    async Task<TableDefinition> AssertRestorableAsync(ClusterNode node, int number)
    {
        await WriteAsync(node, number, Year);
        var copy = new TableCopy(node.Tables);
        var target = Orders.Table(id: 100);
        await copy.CopyAsync(_table, target, null, default);
        await copy.RewindAsync(_table, target, NowMs + 5_000, static () => Task.CompletedTask, default);
        Assert.Equal(ItemCount, await CountAsync(node, target, number));
        return target;
    }

    sealed class Ticker : ReplicatedGrain<CounterValue>
    {
        public Ticker()
        {
            On<Empty>(_ => RemindEvery("tick", TimeSpan.FromSeconds(1), new CounterAdd()));
            On<CounterAdd>(_ => { State.Value++; });
            OnRead<CounterGet>(_ => State);
        }
    }
}
