using ActorCluster.Grains;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Simulation.Grains;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Values;

namespace ActorCluster.Engine.Tests.Tables;

/// <summary>A partition learns of a table from the first request for it, and an attempt of that request can be lost like any other.</summary>
[Trait(Suite.Name, Suite.Full)]
public class FirstWriteTests
{
    const int Clients = 4;
    const int Tables = 40;

    /// <summary>The clients share each table, so one may define it while another's attempt is in flight.</summary>
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void The_first_write_to_a_table_takes_effect_once_despite_lost_attempts(bool isTransaction) => GrainSimulation.Check(
        new GrainKinds(),
        cluster => Task.WhenAll(Enumerable.Range(0, Clients).Select(async client =>
        {
            var taken = 0;
            for (var id = 1ul; id <= Tables; id++)
            {
                var table = new TableDefinition { Id = id, Version = 1, Key = new TableKey { Partition = { new KeyAttribute { Name = "name" } } } };
                var (tables, put) = (cluster.Tables(client), new ItemWrite { Put = Items.Of([new("name", AttributeValues.Text($"c{client}"))]) });
                try
                {
                    var written = isTransaction
                        ? (await tables.Transactions.WriteAsync([new TransactionWrite(table, put)], "", default)).Items[0]
                        : (await tables.WriteAsync(table, [put], default)).Items[0];
                    Assert.False(written.Existed);
                    taken++;
                }
                catch (TableCallException e)
                {
                    Assert.NotEqual(ErrorCode.TableUnknown, e.Failure.Code);
                }
            }

            Assert.InRange(taken, Tables / 2, Tables);
        })),
        seeds: 4,
        new GrainSimulationOptions { Nodes = 3 });
}
