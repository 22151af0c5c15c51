using System.Globalization;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Space;

/// <summary>Finds the replicas that fit on no node, now or after the loss of a node. Deterministic.</summary>
/// <param name="map">The current map.</param>
/// <param name="space">The space of the nodes.</param>
/// <param name="staying">The members that stay.</param>
/// <param name="targets">Those of them that may get replicas.</param>
sealed class SpareCapacity(PartitionMapView map, ClusterSpace space, IReadOnlySet<NodeUid> staying, IReadOnlyList<NodeUid> targets)
{
    const int MostNamed = 8;

    /// <summary>Describes the partitions that lack a replica because no node has the space for it, or returns null.</summary>
    public string? FindUnplaced()
    {
        var lacking = map.Partitions.Where(partition => partition.Replicas.Count(staying.Contains) < map.ReplicationFactor);
        var unplaced = lacking.Select(partition => (partition.Id, Resource: FindTarget(space, partition, ClusterSpace.RepairShare).Shortage))
            .Where(partition => partition.Resource is not null).ToList();
        if (unplaced.Count == 0) return null;
        var names = string.Join(", ", unplaced.Take(MostNamed).Select(partition => partition.Id)) + (unplaced.Count > MostNamed ? ", …" : "");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{unplaced.Count} partition(s) stay under-replicated or on a leaving node, because no node has enough {unplaced[0].Resource}: {names}");
    }

    /// <summary>
    /// Describes the loss of a node that the others could not absorb, or returns null. A cluster with no more nodes than replicas copies nothing
    /// after a loss, so it needs no spare capacity.
    /// </summary>
    /// <param name="nameOf">Returns the name of a member.</param>
    /// <param name="isWarning">Whether the warning is active. It then clears only below a lower threshold.</param>
    public string? FindUnabsorbedLoss(Func<NodeUid, string> nameOf, bool isWarning)
    {
        var share = ClusterSpace.RepairShare - (isWarning ? 0.05 : 0);
        var held = map.Partitions.SelectMany(partition => partition.Replicas, (partition, node) => (partition, node))
            .ToLookup(replica => replica.node, replica => replica.partition);
        foreach (var lost in staying.Order())
        {
            var after = space.Copy();
            foreach (var partition in held[lost])
            {
                var (target, shortage) = FindTarget(after, partition, share);
                if (shortage is not null)
                    return $"the cluster cannot absorb the loss of {nameOf(lost)}: the other nodes lack the {shortage} for its replicas";
                if (target is { } node) after.Add(partition, node);
            }
        }

        return null;
    }

    /// <summary>Returns the emptiest node on which another replica fits, or else what the nodes lack, or neither if all have a replica.</summary>
    (NodeUid? Target, string? Shortage) FindTarget(ClusterSpace now, PartitionView partition, double share)
    {
        var (best, shortage) = ((NodeUid?)null, (string?)null);
        foreach (var node in targets)
        {
            if (partition.HasReplica(node) || (best is { } known && now.Fill(known) <= now.Fill(node))) continue;
            if (now.Shortage(partition, node, share) is { } resource) shortage = resource;
            else best = node;
        }

        return (best, best is null ? shortage : null);
    }
}
