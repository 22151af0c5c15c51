using ActorCluster.Calls;
using ActorCluster.Engine.Tests.Rules;
using ActorCluster.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Expressions;
using ActorCluster.Tables.Values;

namespace ActorCluster.Engine.Tests.Nested;

/// <summary>Guarantee G12 for a handler's writes of keys and table items, and for its transaction blocks.</summary>
public sealed class KeyAndTableTests : FailoverTest
{
    const int Rows = 8;

    static readonly TableDefinition Table =
        new() { Id = 6, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "row", Type = KeyType.Number } } } };

    int _loads;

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

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void G12_A_read_of_a_key_or_an_item_does_not_see_the_write_that_it_guards(bool isItem) => Run(async () =>
    {
        await Probe("a").Plain(Script(async me =>
        {
            if (await ExistsAsync()) return;
            await (isItem ? Node.Tables.WriteAsync(Table, [AddTo(0)], default) : (Task)Node.Keys.AddAsync("sold"));
            me.Send(to => to.Probe("b").Add(1));
            Assert.True(await ExistsAsync());
            await CrashOnce();
        }));
        Assert.Equal((2, 1, ""), (Runs, await SettledAsync("b"), Faults.Trim()));
        Assert.Equal(1, isItem ? await SumAsync() : await SoldAsync());

        async Task<bool> ExistsAsync() => isItem
            ? (await Node.Tables.ReadAsync(Table, [KeyOf(0)], [], default))[0].Found
            : (await Node.Keys.ExecuteAsync("sold", new() { Get = new() { Key = "sold" } }, default)).Version > 0;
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

    [Theory]
    [InlineData(false, false)]
    [InlineData(false, true)]
    [InlineData(true, false)]
    [InlineData(true, true)]
    public void G12_Items_that_a_split_or_a_merge_has_regrouped_are_not_written_again(bool isTransaction, bool merges)
    {
        Options = Options with { Partitions = 1 };
        Run(async () =>
        {
            var coordinator = Cluster.Run.Coordinator;
            if (merges) await ChangeAsync(coordinator.TrySplit);
            var isChanged = false;
            var write = Script(async me =>
            {
                while (Runs > 0 && !isChanged) await me.Delay(100);
                ItemWrite[] writes = [.. Enumerable.Range(0, Rows).Select(AddTo)];
                TransactionWrite[] atomic = [.. writes.Select(one => new TransactionWrite(Table, one))];
                if (isTransaction) await Node.Tables.Transactions.WriteAsync(atomic, token: "", default);
                else await Node.Tables.WriteAllAsync(Table, writes, (_, _) => { }, default);
                await CrashOnce();
            });
            await Schedule(Trigger.Send, a => a.Plain(write));
            while (Runs == 0) await Delay(10);
            await ChangeAsync(merges ? coordinator.TryMerge : coordinator.TrySplit);
            isChanged = true;

            Assert.Equal(Rows, await SumAsync());
            Assert.Contains("was not repeated", Assert.Single(Cluster.DeadLetters).Failure.Message, StringComparison.Ordinal);
        });
    }

    [Fact]
    public void Batches_that_meet_splits_and_merges_in_their_first_run_succeed()
    {
        Options = Options with { Splits = 3, Merges = 3 };
        Run(kinds => kinds.Add("cashier", () => new Loader(this), new GrainKindOptions { Workers = 1 }), async () =>
        {
            for (var i = 0; i < 40; i++)
            {
                _loads = 0;
                var failure = await Record.ExceptionAsync(() => Client.Cashier("a").Collect([]));
                Assert.True(failure is null || _loads > 1, failure?.Message);
            }

            Assert.Contains("partitions merged", Cluster.Run.Coverage.Counts.Keys);
        });
    }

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

    /// <summary>Changes the partitions, and waits until all nodes have the new map.</summary>
    async Task ChangeAsync(Func<bool> tryChange)
    {
        while (!tryChange()) await Delay(10);
        while (!Cluster.Run.Coordinator.IsIdle) await Delay(100);
        await Delay(2_000);
    }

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

    /// <summary>It is a worker, which no change of the partitions interrupts.</summary>
    sealed class Loader(KeyAndTableTests test) : InMemoryGrain, ICashier
    {
        const int Batches = 5;

        public async Task Collect(Dictionary<string, int> prices)
        {
            test._loads++;
            var tables = test.Cluster.Run.Running(test.Cluster.Run.Nodes[0])!.Tables;
            for (var i = 0; i < Batches; i++)
            {
                await tables.WriteAllAsync(Table, [.. Enumerable.Range(0, Rows).Select(AddTo)], (_, _) => { }, default);
                await test.Delay(50);
            }
        }

        public Task Note(int cents) => throw new NotSupportedException();
    }
}
