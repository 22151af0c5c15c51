using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

// Handles what the node reports about itself, and how it responds to other members' observations about it.
public sealed partial class MemberTable
{
    NodeInfo? _selfInfo;

    /// <summary>Sets the node's own information for its current incarnation.</summary>
    public void SetSelf(NodeInfo node)
    {
        _selfInfo = node;
        _snapshot = null;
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
        if (_selfInfo is not { } node || !_records.TryGetValue(self.Value, out var record) || record.State == MemberState.Removed) return;
        if (record.Node.Incarnation > node.Incarnation || MemberRules.AreCopies(record.Node, node))
        {
            _events.Add(new OwnIncarnationIsOld(node.Incarnation, record.Node.Incarnation) { Address = record.Node.Address });
            return;
        }

        var known = _observations.Find(self.Value);
        if (known is { Reachability: Reachability.Reachable } && known.Incarnation == node.Incarnation && node.Equals(known.Node)) return;
        var why = record.Node.Incarnation < node.Incarnation ? $"restarted: incarnation {node.Incarnation}" : "";
        Merge(new Observation
        {
            Subject = self.Value,
            Incarnation = node.Incarnation,
            Counter = known is not null && known.Incarnation == node.Incarnation ? known.Counter + 1 : 0,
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

        if (observed.Reachability == Reachability.Reachable) return null;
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
