using ActorCluster.Calls;
using ActorCluster.Grains;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Grains;
using ActorCluster.Simulation.Groups;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Keys;
using ActorCluster.Tables.Values;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>Tests a client that begins a transaction and then disappears.</summary>
[Trait(Suite.Name, Suite.Full)]
public class AbandonedTransactionTests
{
    static readonly TableDefinition Table = new() { Id = 7, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "name" } } } };
    static readonly TableRef Reference = new() { Id = 7, Version = 1 };
    static readonly Item Locked = Items.Of([new("name", AttributeValues.Text("a"))]);
    static readonly TableCaller.Place Place = new(TableKeys.RouteOf(Table, Locked));

    /// <summary>The partition's leader aborts undecided transactions and completes decided ones.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void An_abandoned_transaction_is_resolved(bool isDecided) => GrainSimulation.Check(
        new GrainKinds(),
        async cluster =>
        {
            var tables = cluster.Tables(0);
            var transaction = await PrepareAsync(tables);
            if (isDecided)
            {
                var decide = new DecideTransaction { Transaction = transaction, Commit = true, Routes = { TableKeys.NumberOf(Table, Locked) } };
                TableCaller.ResultOf(await tables.AskAsync(
                    new TableCaller.Place(TableKeys.RouteOf(transaction.Home)), Effect.Numbered, new TableRequest { Decide = decide }, default));
            }

            await Task.Delay(TimeSpan.FromSeconds(isDecided ? 3 : 8), cluster.Time);
            // Read the raw item, so that the read itself does not resolve the transaction.
            var read = new TableRequest { Table = Reference, Read = new ReadItems { Keys = { Locked } } };
            var found = TableCaller.ResultOf(await tables.AskAsync(Place, Effect.None, read, default)).Read.Items[0];
            Assert.Equal((isDecided, null), (found.Found, found.LockedBy));
        },
        seeds: 1,
        new GrainSimulationOptions { Faults = [] });

    /// <summary>No leader lasts long enough to detect that the lock is stale.</summary>
    [Fact]
    public void A_request_that_finds_a_stale_lock_resolves_it_despite_leader_changes() => GrainSimulation.Check(
        new GrainKinds(),
        async cluster =>
        {
            var tables = cluster.Tables(0);
            await PrepareAsync(tables);
            var began = cluster.Time.GetTimestamp();
            while ((await tables.WriteAsync(Table, [new ItemWrite { Put = Locked }], default)).Refused)
            {
                Assert.True(cluster.Time.GetElapsedTime(began) < TimeSpan.FromSeconds(20), "the item is still locked");
                await Task.Delay(TimeSpan.FromMilliseconds(500), cluster.Time);
            }

            Assert.True(cluster.Time.GetElapsedTime(began) > TimeSpan.FromSeconds(5), "a recent transaction was aborted");
        },
        seeds: 3,
        new GrainSimulationOptions { Nodes = 3, Faults = [NemesisMove.PowerLossOfAll], FaultEvery = TimeSpan.FromMilliseconds(600) });

    static async Task<TransactionId> PrepareAsync(TableCaller tables)
    {
        await tables.AskAsync(Place, Effect.Harmless, new TableRequest { Define = Table }, default);
        var transaction = new TransactionId { UntilMs = 60_000, Home = await ElsewhereAsync(tables, Table, Locked), Number = 1 };
        var prepare = new PrepareItems
        {
            Transaction = transaction,
            Tables = { Reference },
            Writes = { new TableWrite { Write = new ItemWrite { Put = Locked } } },
        };
        Assert.False(
            TableCaller.ResultOf(await tables.AskAsync(Place, Effect.Once, new TableRequest { Prepare = prepare }, default)).Written.Refused);
        return transaction;
    }

    /// <summary>
    /// Returns a transaction coordinator in another partition, because a coordinator resolves its own items together with its decision.
    /// </summary>
    static async Task<ulong> ElsewhereAsync(TableCaller tables, TableDefinition table, Item item)
    {
        var partition = await tables.FindAsync(table, item, default);
        for (var i = 0; ; i++)
        {
            var other = Items.Of([new("name", AttributeValues.Text($"b{i}"))]);
            if (await tables.FindAsync(table, other, default) != partition) return TableKeys.NumberOf(table, other);
        }
    }
}
