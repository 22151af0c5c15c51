using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>
/// Builds the commands for partition map changes that an operator requests. Each command names the version that it is based on. Deterministic.
/// </summary>
static class MapEdits
{
    /// <summary>Moves a partition's replica to another node. Placement may rebalance replicas later.</summary>
    /// <param name="map">The current map.</param>
    /// <param name="partition">The partition ID.</param>
    /// <param name="to">The node that receives the replica.</param>
    /// <param name="from">The node that gives up its replica, or <c>None</c> for the last replica in the list.</param>
    public static (PartitionMapCommand? Command, Failure? Refused) Move(PartitionMapView map, uint partition, NodeUid to, NodeUid from = default)
    {
        if (Find(map, partition, out var refused) is not { } view) return (null, refused);
        if (view.HasReplica(to)) return Refuse(ErrorCode.Conflict, $"{to} has a replica of partition {partition} already");
        if (from.IsNone) from = view.Replicas[^1];
        if (!view.HasReplica(from)) return Refuse(ErrorCode.InvalidArgument, $"{from} has no replica of partition {partition}");
        return (new PartitionMapCommand
        {
            ExpectedVersion = map.Version,
            Map = PlacementPolicy.WithReplicas(map, view, [.. view.Replicas.Select(r => r == from ? to : r)]),
        }, null);
    }

    /// <summary>
    /// Makes another replica the preferred leader, which takes over once it has been healthy for a while. Placement may rebalance leaders later.
    /// </summary>
    public static (PartitionMapCommand? Command, Failure? Refused) Lead(PartitionMapView map, uint partition, NodeUid leader)
    {
        if (Find(map, partition, out var refused) is not { } view) return (null, refused);
        if (!view.HasReplica(leader))
            return Refuse(ErrorCode.InvalidArgument, $"{leader} has no replica of partition {partition}: move one there first");
        var next = map.Map.Clone();
        next.Version++;
        PlacementPolicy.Prefer(next.Partitions.Single(p => p.Id == partition), leader);
        return (new PartitionMapCommand { ExpectedVersion = map.Version, Map = next }, null);
    }

    /// <summary>Works like <see cref="Lead"/>, but the replica takes over immediately, and placement does not choose another leader.</summary>
    internal static (PartitionMapCommand? Command, Failure? Refused) OrderLeader(PartitionMapView map, uint partition, NodeUid leader)
    {
        var (command, refused) = Lead(map, partition, leader);
        command?.Map.Partitions.Single(p => p.Id == partition).LeaderOrder = command.Map.Version;
        return (command, refused);
    }

    /// <summary>
    /// Shrinks the partitions that have no other node for the replicas of some removed members, as a drain would. Placement repairs the others.
    /// </summary>
    /// <param name="map">The current map.</param>
    /// <param name="removed">The members that an operator has removed.</param>
    /// <param name="staying">The members that stay.</param>
    /// <returns>The command, or null if no partition changes.</returns>
    internal static PartitionMapCommand? GiveUp(PartitionMapView map, IReadOnlySet<NodeUid> removed, IReadOnlyList<NodeUid> staying)
    {
        var next = map.Map.Clone();
        foreach (var (partition, changed) in map.Partitions.Zip(next.Partitions))
        {
            var replicas = partition.Replicas.Except(removed).ToList();
            if (replicas.Count == 0 || staying.Except(removed).Except(replicas).Any()) continue;
            if (replicas.Count < partition.Replicas.Count) PlacementPolicy.Replace(next, partition, replicas, staying.Contains);
            foreach (var member in removed) changed.Lost.Remove(member.Value);
        }

        if (next.Equals(map.Map)) return null;
        next.Version++;
        return new PartitionMapCommand { ExpectedVersion = map.Version, Map = next };
    }

    static PartitionView? Find(PartitionMapView map, uint partition, out Failure? refused)
    {
        refused = map.ById(partition) switch
        {
            null => Failures.NotExecuted(ErrorCode.NotFound, $"there is no partition {partition}"),
            { IsSettled: false } => Failures.NotExecuted(ErrorCode.Conflict, $"the replicas of partition {partition} are being changed"),
            _ => null,
        };
        return refused is null ? map.ById(partition) : null;
    }

    static (PartitionMapCommand?, Failure?) Refuse(ErrorCode code, string message) => (null, Failures.NotExecuted(code, message));
}
