using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Cluster.Tests;

/// <summary>Tests changes to the partition map that occur while a node is planning from it.</summary>
public sealed class MapChangesTests : IAsyncLifetime
{
    static readonly Failure Refusal = Failures.NotExecuted(ErrorCode.NotFound, "not in this map");

    readonly List<ulong> _plannedBy = [];
    InProcessCluster _cluster = null!;

    ClusterNode Node => _cluster.Nodes[0];

    public async Task InitializeAsync() =>
        _cluster = await new ClusterBuilder().InMemory().StartAsync();

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_change_rejected_for_a_stale_map_is_planned_again(bool isRefusedByThePlan)
    {
        var reply = await Node.MapChanges.PlanAsync(
            async map =>
            {
                _plannedBy.Add(map.Version);
                if (_plannedBy.Count > 1) return MapEdits.Lead(map, 0, Node.Uid);
                Assert.Null((await Node.MapChanges.AskAsync(MapEdits.Lead(map, 1, Node.Uid).Command!, Soon)).Failure);
                return isRefusedByThePlan ? (null, Refusal) : MapEdits.Lead(map, 0, Node.Uid);
            },
            Soon);

        Assert.Equal([1ul, 2ul], _plannedBy);
        Assert.Equal(new PartitionMapReply { Version = 3 }, reply);
    }

    [Fact]
    public async Task A_rejection_for_the_current_map_is_final_and_changes_nothing()
    {
        var reply = await Node.MapChanges.PlanAsync(
            map =>
            {
                _plannedBy.Add(map.Version);
                return new((null, Refusal));
            },
            Soon);

        Assert.Equal([1ul], _plannedBy);
        Assert.Equal(new PartitionMapReply { Version = 1, Failure = Refusal }, reply);
    }
}
