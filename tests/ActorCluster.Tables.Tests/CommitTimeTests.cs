using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Tests;

/// <summary>Copies a table as of a past time while a transaction runs step by step, with the requests that a 0.2.0 client sends.</summary>
public sealed class CommitTimeTests : IAsyncLifetime
{
    static readonly TimeSpan Step = TimeSpan.FromSeconds(10);

    readonly ShiftedClock _clock = new();
    readonly TableDefinition _table = Orders.Table();
    InProcessCluster _cluster = null!;
    Item _home = null!;
    Item _other = null!;
    ulong _copies = 100;

    TableCaller Tables => _cluster.Nodes[0].Tables;

    public async Task InitializeAsync()
    {
        _cluster = await new ClusterBuilder().InMemory().RequestTimeout(TimeSpan.FromMinutes(1)).Clock(_clock).StartAsync();
        _table.History = new TableHistory { SinceMs = _clock.NowMs, Days = 1 };
        Item[] orders = [.. Enumerable.Range(0, 20).Select(n => Orders.Order($"customer {n}", 1, "open"))];
        var apart = (await Tables.GroupAsync(_table, orders, default)).Select(partition => orders[partition.First()]).ToArray();
        (_home, _other) = (apart[0], apart[1]);
        await Tables.WriteAllAsync(_table, [Orders.Put(_home), Orders.Put(_other)], static (_, _) => { }, default);
        await Tables.LookAsync(_table, default);
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Fact]
    public async Task A_transaction_that_is_resolved_late_counts_from_its_decision()
    {
        var transaction = await PrepareAsync();
        var before = Pass();
        await CommitAsync(transaction);
        var between = Pass();
        await ResolveAsync(transaction);

        Assert.Equal(["open", "open"], await StatesAtAsync(before));
        Assert.Equal(["closed", "closed"], await StatesAtAsync(between));
    }

    [Fact]
    public async Task A_transaction_is_not_dated_before_a_write_that_it_replaced()
    {
        _clock.Shift(Step);
        await Tables.WriteAsync(_table, [Orders.Set(_other, "state", "paid")], default);
        _clock.Shift(-Step);
        var transaction = await PrepareAsync();
        await CommitAsync(transaction);
        await ResolveAsync(transaction);

        Assert.Equal(["open", "open"], await StatesAtAsync(Pass()));
        Assert.Equal(["closed", "closed"], await StatesAtAsync(Pass()));
    }

    [Fact]
    public async Task A_transaction_that_is_undecided_at_the_seal_is_dated_after_it()
    {
        var transaction = await PrepareAsync();
        var aheadOfAllPartitions = _clock.NowMs + 60_000;
        await new TableCopy(Tables).SealAsync(aheadOfAllPartitions, default);
        await CommitAsync(transaction);

        Assert.Equal(["open", "open"], await StatesAtAsync(aheadOfAllPartitions));
        Assert.Equal(["closed", "closed"], await StatesAtAsync(await new TableCopy(Tables).LatestAsync(default)));
    }

    [Fact]
    public async Task History_is_complete_only_since_every_partition_keeps_it()
    {
        var table = Orders.Table(id: 9);
        await Tables.LookAsync(table, default);
        var enabled = new TableDefinition(table) { Version = 2, History = new TableHistory { SinceMs = _clock.NowMs, Days = 1 } };
        var unrecorded = Pass();
        await Tables.WriteAsync(table, [Orders.Put(_home)], default);

        Assert.InRange(await new TableCopy(Tables).KnownFromAsync(enabled, default), unrecorded, _clock.NowMs);
    }

    /// <summary>Advances the clock by one step and returns the time in the middle of it.</summary>
    ulong Pass()
    {
        _clock.Shift(Step);
        return _clock.NowMs - (ulong)(Step.TotalMilliseconds / 2);
    }

    async Task<TransactionId> PrepareAsync()
    {
        var transaction = new TransactionId { UntilMs = 60_000, Home = TableKeys.NumberOf(_table, _home), Number = 1 };
        foreach (var order in new[] { _home, _other })
        {
            var prepare = new PrepareItems
            {
                Transaction = transaction,
                Tables = { new TableRef { Id = _table.Id, Version = _table.Version } },
                Writes = { new TableWrite { Write = Orders.Set(order, "state", "closed") } },
            };
            Assert.False((await SendAsync(order, Effect.Once, new TableRequest { Prepare = prepare })).Written.Refused);
        }

        return transaction;
    }

    async Task CommitAsync(TransactionId transaction)
    {
        var decide = new DecideTransaction
        {
            Transaction = transaction,
            Commit = true,
            Routes = { transaction.Home, TableKeys.NumberOf(_table, _other) },
        };
        var reply = await SendAsync(_home, Effect.Numbered, new TableRequest { Decide = decide });
        Assert.Equal(TransactionStanding.Committed, reply.Transaction.Standing);
    }

    Task<TableReply> ResolveAsync(TransactionId transaction) => SendAsync(_other, Effect.Harmless, new TableRequest
    {
        Resolve = new ResolveTransactions { Transactions = { new ResolvedTransaction { Transaction = transaction, Commit = true } } },
    });

    async Task<TableReply> SendAsync(Item to, Effect effect, TableRequest request) =>
        TableCaller.ResultOf(await Tables.AskAsync(TableCaller.Place.Of(_table, to), effect, request, default));

    async Task<string[]> StatesAtAsync(ulong timeMs)
    {
        var (copy, target) = (new TableCopy(Tables), Orders.Table(++_copies));
        Assert.Null(await copy.CopyAsync(_table, target, null, default));
        await copy.RewindAsync(_table, target, timeMs, static () => Task.CompletedTask, default);
        return [.. (await Tables.ReadAsync(target, [_home, _other], [], default)).Select(r => Item.Parser.ParseFrom(r.Item).Find("state")!.S)];
    }
}
