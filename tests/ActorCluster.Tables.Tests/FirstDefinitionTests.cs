using ActorCluster.Calls;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Tables.Tests;

/// <summary>Writes that reach a leader while the first definition of their table is in its log but not yet applied.</summary>
public class FirstDefinitionTests
{
    [Fact]
    public async Task A_write_for_another_partition_is_rejected_while_its_table_is_being_defined()
    {
        await using var cluster = await new ClusterBuilder().Partitions(2).RequestTimeout(TimeSpan.FromMinutes(1)).StartAsync();
        var (tables, order) = (cluster.Nodes[0].Tables, Orders.Order("ann", 1));
        for (var id = 1ul; id <= 20; id++)
        {
            var table = Orders.Table(id);
            var wrong = new TableCaller.Place("", 1 - await tables.FindAsync(table, order, default));
            var write = new TableRequest { Table = new TableRef { Id = id, Version = 1 }, Write = new WriteItems { Writes = { Orders.Put(order) } } };

            var defined = tables.AskAsync(wrong, Effect.Harmless, new TableRequest { Define = table }, default);
            var (_, failure) = await tables.AskAsync(wrong, Effect.Harmless, write, default);

            Assert.Null((await defined).Failure);
            Assert.NotNull(failure);
            Assert.Empty(await tables.LookAsync(table, default));
        }
    }
}
