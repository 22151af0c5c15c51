using ActorCluster.Protocol;
using Proto;

namespace ActorCluster.Keyspace;

/// <summary>
/// Tracks replicas that serve no requests: those removed from this node in the map, until their groups are known to have excluded them, and those of
/// a pending merge's result. Used only on the thread of <see cref="PartitionHost"/>.
/// </summary>
sealed class LeftOverReplicas(PartitionHost.Services services)
{
    readonly Dictionary<GroupId, PartitionReplica> _replicas = [];
    readonly HashSet<GroupId> _forgetting = [];
    readonly HashSet<GroupId> _forgotten = [];

    public PartitionReplica? Find(GroupId group) => _replicas.GetValueOrDefault(group);

    /// <summary>Returns whether a replica is being deleted. If it is needed again, it is recreated after the deletion.</summary>
    public bool IsForgetting(GroupId group) => _forgetting.Contains(group);

    /// <summary>Returns whether a replica on disk still has to be opened so that it can be deleted.</summary>
    public bool IsMissing(GroupId group) => !_replicas.ContainsKey(group) && !_forgotten.Contains(group) && services.Replicas.IsOnDisk(group);

    public void Add(PartitionReplica replica)
    {
        _forgotten.Remove(replica.Partition.Group);
        _replicas[replica.Partition.Group] = replica;
    }

    /// <summary>Removes and returns a replica that is about to serve, again or for the first time.</summary>
    public PartitionReplica? Take(GroupId group) => _replicas.Remove(group, out var replica) ? replica : null;

    /// <summary>
    /// Deletes the replicas that their groups have excluded, according to their own logs or to what the map reports about the group's log. The
    /// replica itself decides, because it may know a later configuration than this node's map shows.
    /// </summary>
    /// <param name="context">The host's actor context.</param>
    /// <param name="isOpening">Whether replicas are being opened. If so, a merge result may be reading from ended replicas.</param>
    /// <param name="forgotten">Called when a replica has been deleted or has rejected the deletion.</param>
    public void Forget(IContext context, bool isOpening, Action forgotten)
    {
        if (_replicas.Count == 0 || services.State.Map is not { } map) return;
        foreach (var (id, replica) in _replicas.ToArray())
        {
            if (_forgetting.Contains(id) || LeftOutAt(map, id, isOpening) is not { } index) continue;
            if (!replica.Group.Status.IsLeftOut)
            {
                if (index > 0) replica.Group.NoteLeftOut(index);
                continue;
            }

            _forgetting.Add(id);
            context.ReenterAfter(services.Replicas.ForgetAsync(id), task =>
            {
                _forgetting.Remove(id);
                if (task.IsCompletedSuccessfully) // otherwise the node is stopping, or the group has re-added the replica
                {
                    _replicas.Remove(id);
                    _forgotten.Add(id);
                    replica.Forget();
                }

                forgotten();
            });
        }
    }

    /// <summary>
    /// Returns the log index up to which this node is known to be excluded from a group, 0 if nothing is known, or null if it is or may be a member.
    /// A replica that a merge may still read from is retained.
    /// </summary>
    ulong? LeftOutAt(PartitionMapView map, GroupId group, bool isOpening)
    {
        if (map.IsOver(group)) return isOpening ? null : ulong.MaxValue;
        return map.ByGroup(group) is { IsSettled: true } partition && !partition.MayHaveReplica(services.State.Self) ? partition.SettledIndex : null;
    }
}
