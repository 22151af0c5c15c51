using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Tracks the peers with which this node will not form a cluster, and why. Each reason is reported once.</summary>
sealed class FormingRefusals(FormingClock clock, FormingOutbox outbox)
{
    readonly SortedDictionary<ulong, string> _refused = [];
    (string Problem, long HeardAt)? _copy;

    /// <summary>Gets the human-readable reasons.</summary>
    public IEnumerable<string> Reasons => _refused.Values;

    /// <summary>Gets a description of a process that runs on a copy of this node's data, or null if none was heard from recently.</summary>
    public string? Copy => _copy is { } copy && clock.IsInContact(copy.HeardAt) ? copy.Problem : null;

    /// <summary>Gets the reason why this node has not formed the cluster that its settings ask for, or null.</summary>
    public string? ExistingCluster { get; private set; }

    /// <summary>Records that a cluster exists already. If that has no quorum, this node waits for an operator, so it names the remedy.</summary>
    public void MeetCluster(NodeInfo member, string clusterId)
    {
        if (ExistingCluster is not null) return;
        ExistingCluster = $"{member.Name} at {member.Address} belongs to cluster {clusterId}, so this empty node joins it instead of forming one. "
            + "If that cluster has lost its quorum, start its other nodes or force a recovery. "
            + "To form a new cluster, stop all nodes of that one and restart this node";
        outbox.Add(new FormingRefused(member, ExistingCluster));
    }

    public void Refuse(NodeInfo peer, string why)
    {
        if (_refused.Count >= FormingContacts.Most || (_refused.TryGetValue(peer.Uid, out var known) && known == why)) return;
        _refused[peer.Uid] = why;
        outbox.Add(new FormingRefused(peer, why));
    }

    /// <summary>Clears the rejection of a peer that is no longer in conflict with this node.</summary>
    public void Forget(NodeInfo peer) => _refused.Remove(peer.Uid);

    /// <summary>
    /// Records a process that runs on a copy of this node's data, as when both were started from one machine image. Each mistakes the other for
    /// itself and would wait for it forever.
    /// </summary>
    public void MeetCopy(NodeInfo copy)
    {
        var problem = $"{copy.Name} at {copy.Address} runs on a copy of this node's data directory: "
            + $"empty one of the two directories so that its node gets a new identity";
        if (_copy is null) outbox.Add(new FormingRefused(copy, problem));
        _copy = (problem, clock.Now);
    }
}
