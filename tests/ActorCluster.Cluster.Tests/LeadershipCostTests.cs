namespace ActorCluster.Cluster.Tests;

/// <summary>A restart gives a node hundreds of leaderships, and each partition serves calls only after its event has been published.</summary>
public sealed class LeadershipCostTests
{
    [Fact]
    public async Task The_event_of_one_leadership_does_not_visit_the_other_partitions()
    {
        var (few, many) = (await AllocatedByEventAsync(partitions: 10), await AllocatedByEventAsync(partitions: 110));

        // The dashboard's event lists the numbers of the partitions. A set or a sorted list of the leaderships would exceed this.
        Assert.True(many - few <= 100 * 16, $"An event allocates {few} bytes with 10 partitions, and {many} with 110.");
    }

    static async Task<long> AllocatedByEventAsync(int partitions)
    {
        await using var cluster = await new ClusterBuilder().Partitions(partitions).StartAsync();
        var node = cluster.Nodes[0];
        await UntilAsync(() => node.Keyspace.Led.Count() == partitions);
        return node.Keyspace.Led.Take(10).ToList().Min(leadership =>
        {
            var before = GC.GetAllocatedBytesForCurrentThread();
            node.System.EventStream.Publish(leadership);
            return GC.GetAllocatedBytesForCurrentThread() - before;
        });
    }
}
