using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Checking;

/// <summary>
/// Collects, on the leader, the state hash of each replica at one check entry. Correct replicas have identical states (state machine safety, Raft
/// paper, section 5.4.3), so a difference indicates a fault in memory, in a disk, or in code that is not a pure function of the log. A hash is agreed
/// when a majority of the voters has it; a joint configuration requires a majority of both halves. At most one hash can therefore be agreed.
/// </summary>
sealed class ReplicaComparison(ulong index, GroupConfig config)
{
    readonly NodeUid[] _voters = Uids(config.Voters);
    readonly NodeUid[] _outgoing = Uids(config.OutgoingVoters);
    readonly NodeUid[] _members = [.. Uids(config.Voters.Concat(config.OutgoingVoters).Concat(config.Learners)).Distinct().Order()];
    readonly SortedDictionary<NodeUid, ulong> _answers = [];
    readonly SortedSet<NodeUid> _unnotified = [];

    /// <summary>Gets the index of the check entry.</summary>
    public ulong Index => index;

    /// <summary>Gets the hash of each member that has responded.</summary>
    public IReadOnlyDictionary<NodeUid, ulong> Answers => _answers;

    /// <summary>Gets the majority's hash, or null if no majority agrees yet.</summary>
    public ulong? Agreed { get; private set; }

    public bool AllAnswered => _answers.Count == _members.Length;

    /// <summary>Gets the members that have not responded.</summary>
    internal IEnumerable<NodeUid> Missing => _members.Except(_answers.Keys);

    /// <summary>Gets a value that indicates whether any two hashes differ.</summary>
    public bool Differs { get; private set; }

    /// <summary>
    /// Gets the members whose hash differs from the agreed one. Empty until a hash is agreed, because the correct state is unknown until then.
    /// </summary>
    public IEnumerable<NodeUid> OddOnes => Agreed is { } agreed ? _answers.Where(a => a.Value != agreed).Select(a => a.Key) : [];

    /// <summary>
    /// Adds a replica's hash. Returns false if the replica is not a member or has already responded; only the first response counts.
    /// </summary>
    public bool Add(NodeUid from, ulong hash)
    {
        if (!_members.Contains(from) || !_answers.TryAdd(from, hash)) return false;
        _unnotified.Add(from);
        Differs |= _answers.Values.Any(other => other != hash);
        if (Agreed is null && IsOfMajority(hash, _voters) && (_outgoing.Length == 0 || IsOfMajority(hash, _outgoing))) Agreed = hash;
        return true;
    }

    /// <summary>Returns the members that have responded but have not been sent the agreed hash yet. Each member is returned once.</summary>
    public IReadOnlyList<NodeUid> TakeUntold()
    {
        if (Agreed is null) return [];
        NodeUid[] taken = [.. _unnotified];
        _unnotified.Clear();
        return taken;
    }

    /// <summary>Gets the divergence to report, or null if all hashes are equal.</summary>
    public Divergence? Finding => Differs ? new Divergence(index, Agreed, [.. OddOnes], new SortedDictionary<NodeUid, ulong>(_answers)) : null;

    bool IsOfMajority(ulong hash, NodeUid[] voters) =>
        voters.Count(v => _answers.TryGetValue(v, out var answer) && answer == hash) >= QuorumMath.Majority(voters.Length);

    static NodeUid[] Uids(IEnumerable<ulong> values) => [.. values.Select(v => new NodeUid(v))];
}
