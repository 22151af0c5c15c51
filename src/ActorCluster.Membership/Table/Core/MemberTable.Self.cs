using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

// Handles what the node reports about itself, and how it responds to other members' observations about it.
sealed partial class MemberTable
{
    NodeInfo? _selfInfo;

    /// <summary>The reason that this node can communicate but not work, or an empty string while it can work.</summary>
    string _standstill = "";

    /// <summary>Whether this process has been the committed one, which proves that its directory was current when it started.</summary>
    bool _wasCommitted;

    /// <summary>Gets the highest incarnation that earlier processes on this node's data directory have announced.</summary>
    internal ulong AnnouncedBefore { get; init; } = ulong.MaxValue;

    /// <summary>Gets the evidence that this node's data directory is an old copy, or null if there is none.</summary>
    internal OwnIncarnationIsOld? OldCopy { get; private set; }

    /// <summary>Sets the node's own information for its current incarnation.</summary>
    public void SetSelf(NodeInfo node)
    {
        _selfInfo = node;
        _snapshot = null;
        AddSelfObservation();
    }

    /// <summary>
    /// Records that this node's log has stalled or resumed. While the log is stalled, the node refutes nothing and reports itself as Unreachable,
    /// because it can respond but cannot vote or store anything. Its state in its own table does not change.
    /// </summary>
    /// <remarks>This method remains for programs that call it. A node reports its own stalled log as an impairment instead.</remarks>
    /// <param name="stalledMs">How long the log has been stalled, or 0 if it is making progress.</param>
    public void SetLogStall(long stalledMs)
    {
        if (stalledMs > 0 == _standstill.Length > 0) return;
        _standstill = stalledMs > 0
            ? string.Create(CultureInfo.InvariantCulture, $"its log is stalled (for {stalledMs} ms when reported): the disk is unresponsive or full")
            : "";
        _events.Add(stalledMs > 0 ? new LogStandsStill(_standstill) : new LogGoesOn());
        AddSelfObservation();
    }

    /// <summary>
    /// Announces that the node is about to stop temporarily, so that other members immediately treat it as Unreachable. Its next incarnation becomes
    /// reachable again immediately.
    /// </summary>
    public void AnnounceStopping()
    {
        if (_selfInfo is not { } node) return;
        var counter = _observations.Find(self.Value) is { } known && known.Incarnation == node.Incarnation ? known.Counter + 1 : 0;
        _selfInfo = null; // From now on, the node refutes nothing.
        Merge(new Observation
        {
            Subject = self.Value,
            Incarnation = node.Incarnation,
            Counter = counter,
            Reachability = Reachability.ObservedUnreachable,
            Observer = self.Value,
            Evidence = "stopping",
            Node = node,
        });
    }

    /// <summary>
    /// Gets an observation that claims that this data directory is running as a newer incarnation than this process, or null if there is none. Only a
    /// committed record confirms the claim (see <see cref="OwnIncarnationIsOld"/>). An uncommitted claim can be superseded by a newer incarnation.
    /// </summary>
    public Observation? ClaimAboutSelf =>
        _selfInfo is { } node && _observations.Find(self.Value) is { } said && said.Incarnation > node.Incarnation ? said : null;

    /// <summary>
    /// Gets a value that indicates whether this is the process that the coordinator group committed for the node, possibly with an earlier
    /// incarnation.
    /// </summary>
    public bool IsCommittedProcess =>
        _selfInfo is { } node && _records.TryGetValue(self.Value, out var record)
            && string.Equals(record.Node.SystemId, node.SystemId, StringComparison.Ordinal);

    /// <summary>Returns the observation with which the node shows its actual state in its own table, whatever other members report.</summary>
    Observation OwnWords() => new() { Subject = self.Value, Incarnation = _selfInfo!.Incarnation, Observer = self.Value, Node = _selfInfo };

    void AddSelfObservation()
    {
        if (_selfInfo is not { } node || !_records.TryGetValue(self.Value, out var record)) return;
        _wasCommitted |= IsCommittedProcess;

        // This also applies to a removed node, which would rejoin with its old votes.
        var ranElsewhere = !_wasCommitted && record.Node.Incarnation > AnnouncedBefore;
        var isRemoved = record.State == MemberState.Removed;
        if (ranElsewhere || (!isRemoved && (record.Node.Incarnation > node.Incarnation || MemberRules.AreCopies(record.Node, node))))
        {
            _events.Add(OldCopy = new OwnIncarnationIsOld(node.Incarnation, record.Node.Incarnation) { Address = record.Node.Address });
            return;
        }

        if (isRemoved) return;
        var reachability = _standstill.Length > 0 ? Reachability.ObservedUnreachable : Reachability.Reachable;
        var known = _observations.Find(self.Value);
        if (known is not null && known.Incarnation == node.Incarnation && known.Reachability == reachability && node.Equals(known.Node)) return;
        var why = _standstill.Length > 0 ? _standstill
            : record.Node.Incarnation < node.Incarnation ? $"restarted: incarnation {node.Incarnation}"
            : known is { Reachability: Reachability.ObservedUnreachable } && known.Incarnation == node.Incarnation
                ? "its log is making progress again"
            : "";
        Merge(new Observation
        {
            Subject = self.Value,
            Incarnation = node.Incarnation,
            Counter = known is not null && known.Incarnation == node.Incarnation ? known.Counter + 1 : 0,
            Reachability = reachability,
            Observer = self.Value,
            Evidence = why,
            Node = node,
        });
    }

    /// <summary>
    /// Refutes an observation about this node before it becomes visible, by returning "alive" with a higher counter (SWIM, section 4.2). Returns null
    /// if there is nothing to refute.
    /// </summary>
    Observation? AnswerAboutSelf(Observation observed, NodeInfo node)
    {
        if (observed.Incarnation > node.Incarnation)
        {
            _events.Add(new OwnIncarnationDoubted(node.Incarnation, observed.Incarnation, new NodeUid(observed.Observer), observed.Evidence));
            return null;
        }

        if (observed.Reachability == Reachability.Reachable || _standstill.Length > 0) return null;
        _events.Add(new SelfRefuted(node.Incarnation, observed.Counter + 1, new NodeUid(observed.Observer), observed.Evidence));
        var evidence = $"refuted by the node itself, after: {observed.Evidence}";
        return new Observation
        {
            Subject = self.Value,
            Incarnation = node.Incarnation,
            Counter = observed.Counter + 1,
            Observer = self.Value,
            Evidence = evidence.Length <= Observations.MaxEvidence ? evidence : evidence[..Observations.MaxEvidence],
            Node = node,
        };
    }
}
