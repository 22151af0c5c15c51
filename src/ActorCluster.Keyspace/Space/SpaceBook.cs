using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Space;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Space;

/// <summary>
/// Keeps the members' latest reports of their space on a voter of the coordinator, and derives the cluster's capacity warnings on its leader. Only
/// the placement actor calls its methods; any thread may evaluate its conditions.
/// </summary>
sealed class SpaceBook
{
    /// <summary>How long placement waits for a member's first report. After that, the member is treated like one that sends none.</summary>
    const long FirstReportMs = 10_000;

    readonly Dictionary<NodeUid, NodeSpace> _reports = [];
    readonly Dictionary<NodeUid, long> _knownSinceMs = [];
    volatile string? _unplaced;
    volatile string? _unabsorbed;

    /// <summary>Gets a version that increases with each member's first report.</summary>
    public long Version { get; private set; }

    public NodeCondition[] Conditions => [new("replicas_unplaced", _ => _unplaced), new("no_spare_capacity", _ => _unabsorbed)];

    public void Record(NodeSpace report)
    {
        if (!_reports.ContainsKey(new NodeUid(report.Uid))) Version++;
        _reports[new NodeUid(report.Uid)] = report;
    }

    /// <summary>Returns the space of the current members.</summary>
    public ClusterSpace Read(PartitionMapView map, MembershipSnapshot members, long nowMs)
    {
        foreach (var gone in _reports.Keys.Union(_knownSinceMs.Keys).Where(IsGone).ToList())
        {
            _reports.Remove(gone);
            _knownSinceMs.Remove(gone);
        }

        var silent = members.Members.Values
            .Where(member => member.State == MemberState.Up && !_reports.ContainsKey(member.Uid))
            .Select(member => member.Uid).ToList();
        foreach (var node in silent) _knownSinceMs.TryAdd(node, nowMs);
        return new ClusterSpace(map, _reports) { Awaited = silent.Where(node => nowMs - _knownSinceMs[node] < FirstReportMs).ToHashSet() };

        bool IsGone(NodeUid node) => members.Find(node) is null or { State: MemberState.Removed };
    }

    /// <summary>Updates the warnings. A member that is restarting still counts as a target, so that it raises none.</summary>
    public void Assess(PartitionMapView map, MembershipSnapshot members, IReadOnlyList<Member> staying, long nowMs)
    {
        var hasEnoughDisks = staying.Count(member => !member.Node.IsDiskless) >= map.ReplicationFactor;
        var targets = staying.Where(member => !(hasEnoughDisks && member.Node.IsDiskless)).Select(member => member.Uid).Order().ToList();
        var spare = new SpareCapacity(map, Read(map, members, nowMs), staying.Select(member => member.Uid).ToHashSet(), targets);
        _unplaced = spare.FindUnplaced();
        _unabsorbed = spare.FindUnabsorbedLoss(node => members.Find(node)!.Name, isWarning: _unabsorbed is not null);
    }

    /// <summary>Clears the warnings on a node that does not lead the coordinator.</summary>
    public void ClearWarnings() => (_unplaced, _unabsorbed) = (null, null);
}
