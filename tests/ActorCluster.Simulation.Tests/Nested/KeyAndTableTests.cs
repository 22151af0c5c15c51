using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Tests.Rules;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Values;

namespace ActorCluster.Simulation.Tests.Nested;

/// <summary>Guarantee G12 for a handler's writes of keys and table items, and for its transaction blocks.</summary>
public sealed class KeyAndTableTests : FailoverTest
{
    const int Rows = 8;

    static readonly TableDefinition Table =
        new() { Id = 6, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "row", Type = KeyType.Number } } } };

    /// <summary>Gets the node that runs the grain "a".</summary>
    GrainNode Node => Cluster.Run.Running(Cluster.Run.Nodes.First(node => node == Cluster.Run.LeaderOf("a")))!;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G12_The_writes_of_a_key_get_their_first_replies(bool isSent) => Run(async () =>
    {
        List<long> sums = [];
        var count = Script(async _ =>
        {
            sums.Add(await Node.Keys.AddAsync("sold"));
            sums.Add(await Node.Keys.AddAsync("sold"));
            await CrashOnce();
        });
        await (isSent ? Schedule(Trigger.Send, a => a.Plain(count)) : Probe("a").Plain(count));
        await SettledAsync("a");
        Assert.Equal([1, 2, 1, 2], sums);
        Assert.Equal((2, ""), (await SoldAsync(), Faults.Trim()));
    });

    [Fact]
    public void A_value_that_builds_on_the_first_write_is_rejected() => Run(async () =>
    {
        await AssertUnknownAsync("write of the key 'sold' was not repeated", Probe("a").Plain(Script(async _ =>
        {
            await Node.Keys.AddAsync("sold", 1 + Runs);
            await CrashOnce();
        })));
        Assert.Equal(1, await SoldAsync());
    });

    [Fact]
    public void A_handler_that_is_repeatable_may_write_other_values() => Run(kinds => kinds.Add("cashier", () => new Cashier(this)), async () =>
    {
        await Client.Cashier("a").Note(1);
        Assert.Equal(3, await SoldAsync());
    });

    [Fact]
    public void A_lock_is_acquired_and_released_in_each_run() => Run(async () =>
    {
        await Probe("a").Plain(Script(async _ =>
        {
            // These are the requests of LockAsync, whose renewals need real threads.
            var lease = await Node.Keys.Leases.GrantAsync(TimeSpan.FromSeconds(60));
            var token = await Node.Keys.WriteAsync(new KeyWrite("till", default) { Lease = lease.Id, If = KeyCondition.Absent });
            await Node.Keys.AddAsync("sold");
            Assert.True(await Node.Keys.DeleteIfAsync("till", KeyCondition.HasVersion(token)));
            await CrashOnce();
        }));
        Assert.Equal((2, 1), (Runs, await SoldAsync()));
        Assert.Empty((await Node.Keys.ListAsync(new KeyQuery { Prefix = "till" })).Items);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G12_The_update_of_an_item_takes_effect_once(bool isTransaction) => Run(async () =>
    {
        await Probe("a").Plain(Script(async _ =>
        {
            if (isTransaction) await Node.Tables.Transactions.WriteAsync([new(Table, AddTo(0))], token: "", default);
            else await Node.Tables.WriteAsync(Table, [AddTo(0)], default);
            await CrashOnce();
        }));
        Assert.Equal((2, 1, ""), (Runs, await SumAsync(), Faults.Trim()));
    });

    [Fact]
    public void G12_A_batch_of_items_takes_effect_once() => Run(async () =>
    {
        await Probe("a").Plain(Script(async _ =>
        {
            await Node.Tables.WriteAllAsync(Table, [.. Enumerable.Range(0, Rows).Select(AddTo)], (_, _) => { }, default);
            await CrashOnce();
        }));
        Assert.Equal((2, Rows), (Runs, await SumAsync()));
    });

    [Fact]
    public void G12_A_table_transaction_across_partitions_is_not_repeated() => Run(async () =>
    {
        await AssertUnknownAsync("table transaction was not repeated", Probe("a").Plain(Script(async _ =>
        {
            TransactionWrite[] writes = [.. Enumerable.Range(0, Rows).Select(row => new TransactionWrite(Table, AddTo(row)))];
            await Node.Tables.Transactions.WriteAsync(writes, token: "", default);
            await CrashOnce();
        })));
        Assert.Equal(Rows, await SumAsync());
    });

    [Theory]
    [InlineData("call")]
    [InlineData("idempotency key")]
    [InlineData("message")]
    [InlineData("reminder")]
    public void G12_A_transaction_block_is_not_repeated(string origin) => Run(async () =>
    {
        const string Reason = "transaction block was not repeated";
        var pay = Script(async me =>
        {
            await me.Grains.RunTransactionAsync(() => me.Probe("b").Add(1));
            await CrashOnce();
        });
        await (origin switch
        {
            "call" => AssertUnknownAsync(Reason, Probe("a").Plain(pay)),
            "idempotency key" => AssertUnknownAsync(Reason, Client.Once("key").Probe("a").Plain(pay)),
            "message" => Schedule(Trigger.Send, a => a.Plain(pay)),
            _ => Schedule(Trigger.Reminder, a => a.Plain(pay)),
        });
        Assert.Equal(1, await SettledAsync("b"));
        if (origin is "message" or "reminder") Assert.Contains(Reason, Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
    });

    [Fact]
    public void A_block_that_only_reads_or_had_not_committed_runs_again() => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            await me.Grains.RunTransactionAsync(() => me.Probe("b").Balance());
            await me.Grains.RunTransactionAsync(async () =>
            {
                await me.Probe("b").Add(1);
                await CrashOnce();
            });
        }));
        Assert.Equal((1, ""), (await SettledAsync("b"), Faults.Trim()));
    });

    static Item KeyOf(int row) => Items.Of([new("row", new AttributeValue { N = $"{row}" })]);

    static ItemWrite AddTo(int row) => new()
    {
        Key = KeyOf(row),
        Update = new ItemUpdate { Adds = { new SetChange { Path = DocumentPaths.To("sold"), Value = new AttributeValue { N = "1" } } } },
    };

    async Task<long> SoldAsync()
    {
        await SettledAsync("a");
        return await Node.Keys.AddAsync("sold", 0);
    }

    async Task<int> SumAsync()
    {
        await SettledAsync("a");
        var rows = await Cluster.Tables().ReadAsync(Table, [.. Enumerable.Range(0, Rows).Select(KeyOf)], [], default);
        return rows.Where(row => row.Found).Sum(row => int.Parse(Item.Parser.ParseFrom(row.Item).Find("sold")!.N, null));
    }

    sealed class Cashier(KeyAndTableTests test) : Grain<Money>, ICashier
    {
        public Task Collect(Dictionary<string, int> prices) => throw new NotSupportedException();

        public async Task Note(int cents)
        {
            await test.Node.Keys.AddAsync("sold", cents + test.Runs);
            await test.CrashOnce();
        }
    }
}
