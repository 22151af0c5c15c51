using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Keyspace;

/// <summary>
/// Transfers the partitions that a node leads to their preferred leaders, or to any fit replica while the node is impaired. It is not thread-safe.
/// </summary>
sealed class LeaderTransfers(KeyspaceState state, LeaderBalanceOptions options, TimeProvider time)
{
    readonly LeaderBalance _balance = new(options);
    readonly LeaderEvacuation _evacuation = new();
    readonly Dictionary<GroupId, Task> _running = [];
    readonly long _startedAt = time.GetTimestamp();

    /// <summary>Starts the transfers that are due.</summary>
    /// <param name="groups">The groups that this node leads.</param>
    public void Start(IEnumerable<GroupId> groups)
    {
        if (state.Map is not { } map) return;
        var now = (long)time.GetElapsedTime(_startedAt).TotalMilliseconds;
        var impairment = state.Members.Find(state.Self)?.Impairment ?? Impairment.Fit;
        var isImpaired = impairment != Impairment.Fit;
        var led = groups.Select(map.ByGroup).OfType<PartitionView>().ToList();
        _balance.NoteOrders(now, map.Partitions);
        var due = _balance.Decide(now, state.Self, isImpaired ? [] : led, IsFit).Concat(_evacuation.Decide(now, isImpaired ? led : [], IsFit));

        // A slow leader still completes its calls. Any other impairment makes calls fail until the transfer.
        var isUrgent = isImpaired && impairment != Impairment.Slow;
        foreach (var (partition, to) in due)
        {
            // A transfer can wait for slow calls for longer than the interval between two attempts.
            if (_running.GetValueOrDefault(partition.Group) is { IsCompleted: false }) continue;
            if (state.Replica(partition.Group) is { } replica) _running[partition.Group] = state.Handovers.TransferAsync(replica, to, time, isUrgent);
        }
    }

    /// <summary>Records that this node no longer leads a group.</summary>
    public void End(GroupId group) => _running.Remove(group);

    /// <summary>A node may not have reported yet that it is impaired, so this node's own links count too.</summary>
    bool IsFit(NodeUid node) =>
        state.Members.Find(node) is { State: MemberState.Up, IsImpaired: false }
        && state.Members.Find(state.Self)?.Node.Fitness?.DownLinks.Contains(node.Value) != true;
}
