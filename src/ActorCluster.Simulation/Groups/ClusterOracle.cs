using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Simulation.Groups;

/// <summary>The exception that is thrown when a simulated run violates a consensus guarantee.</summary>
public sealed class OracleViolationException(string message) : Exception(message);

/// <summary>
/// Observes all replicas of all groups and checks the invariants that no single replica can check, at the step in which something changes. Each check
/// is incremental: the result of a comparison is remembered by (index, term).
/// </summary>
sealed class ClusterOracle(SwarmOptions options, Coverage coverage)
{
    readonly Dictionary<(GroupId Group, ulong Term), NodeUid> _leaders = [];
    readonly Dictionary<(GroupId Group, ulong Index, ulong Term), (ulong Content, ulong PreviousTerm)> _entries = [];
    readonly Dictionary<(GroupId Group, ulong Term, NodeUid Voter), NodeUid> _votes = [];
    readonly Dictionary<GroupId, List<Committed>> _committed = [];
    readonly Dictionary<(GroupId Group, ulong Index), ulong> _results = [];
    readonly Dictionary<(GroupId Group, ulong Index), ulong> _snapshots = [];
    readonly Dictionary<(NodeUid Node, GroupId Group), GroupLogModel> _models = [];

    /// <summary>The groups that are no longer needed, whose replicas are being removed one by one.</summary>
    readonly HashSet<GroupId> _over = [];

    /// <summary>Returns the number of entries that are known to be committed in a group.</summary>
    public ulong CommittedTo(GroupId group) => (ulong)CommittedOf(group).Count;

    public GroupLogModel Model(NodeUid node, GroupId group)
    {
        if (!_models.TryGetValue((node, group), out var model)) _models.Add((node, group), model = new GroupLogModel());
        return model;
    }

    /// <summary>
    /// Records that a node has joined a group. If the group starts from a snapshot, all entries up to it count as committed and applied.
    /// </summary>
    public void Began(GroupId group, NodeUid node, LogWrite write)
    {
        _models.Remove((node, group)); // A crash may have undone an earlier start.
        Model(node, group).Append(write);
        if (write.Snapshot is not { } first) return;
        var committed = CommittedOf(group);
        while ((ulong)committed.Count < first.Index) committed.Add(new Committed(first.Term, 0, 0));
    }

    /// <summary>Checks election safety (Raft paper, figure 3) and leader completeness (section 5.4.3).</summary>
    public void BecameLeader(GroupId group, RaftNode core)
    {
        coverage.Count("election won");
        if (!options.CheckInside) return;
        var known = _leaders.TryAdd((group, core.Term), core.Self) ? core.Self : _leaders[(group, core.Term)];
        Check(known == core.Self, group, $"two leaders of term {core.Term}: {known} and {core.Self}");
        // The leader's own vote counted, so it was durable. (A vote request may be sent earlier, because it promises nothing.)
        Voted(group, core.Term, core.Self, core.Self);

        var committed = CommittedOf(group);
        for (var i = committed.Count - 1; i >= 0; i--)
        {
            // Only entries that were committed in an earlier term bind this leader, because a leader of a lower term may be elected late.
            if (committed[i].CommitTerm >= core.Term) continue;
            var index = (ulong)i + 1;
            var has = core.Snapshot?.Index >= index || core.TermAt(index) == committed[i].Term;
            Check(
                has, group, $"leader {core.Self} of term {core.Term} lacks entry {index} of term {committed[i].Term}, "
                    + $"committed in term {committed[i].CommitTerm}");
            break;
        }
    }

    /// <summary>Checks log matching (Raft paper, figure 3) when a core requests a write, by induction over (index, term).</summary>
    public void Written(GroupId group, RaftNode core, LogWrite write)
    {
        Check(write.Suspected is null, group, $"{core.Self} has forgotten an entry without noticing it at its start: {write.Suspected}");
        Model(core.Self, group).Append(write);
        if (write.Trusted) Trusted(group, core);
        if (write.Entries.Count == 0 || !options.CheckInside) return;
        var previousTerm = core.TermAt(write.Entries[0].Index - 1);
        foreach (var entry in write.Entries)
        {
            var content = ContentOf(entry);
            if (!_entries.TryAdd((group, entry.Index, entry.Term), (content, previousTerm ?? ulong.MaxValue)))
            {
                var (knownContent, knownPrevious) = _entries[(group, entry.Index, entry.Term)];
                Check(knownContent == content, group, $"entry {entry.Index} of term {entry.Term} has two contents (at {core.Self})");
                Check(
                    previousTerm is null || knownPrevious == ulong.MaxValue || knownPrevious == previousTerm,
                    group,
                    $"entry {entry.Index} of term {entry.Term} follows term {knownPrevious} elsewhere and {previousTerm} at {core.Self}");
            }

            previousTerm = entry.Term;
        }
    }

    /// <summary>Checks an outgoing message: what it promises is durable, and no replica votes twice in a term.</summary>
    public void Sent(GroupId group, NodeUid from, RaftMessage message)
    {
        if (!options.CheckInside) return;
        switch (message.BodyCase)
        {
            case RaftMessage.BodyOneofCase.VoteRequest:
            case RaftMessage.BodyOneofCase.VoteResponse when message.VoteResponse is { Granted: true, PreVote: true }:
                Check(!Model(from, group).IsSuspect, group, $"{from} takes part in an election although it lost a part of its log");
                break;
            case RaftMessage.BodyOneofCase.AppendResponse when message.AppendResponse.Success:
                var model = Model(from, group);
                Check(
                    message.AppendResponse.MatchIndex <= model.LastIndex,
                    group,
                    $"{from} acknowledges {message.AppendResponse.MatchIndex}, but its durable log ends at {model.LastIndex}");
                Check(
                    message.Term <= model.HardState.Term,
                    group,
                    $"{from} responds in term {message.Term}, but its durable term is {model.HardState.Term}");
                break;
            case RaftMessage.BodyOneofCase.VoteResponse when message.VoteResponse is { Granted: true, PreVote: false }:
                Voted(group, message.Term, from, new NodeUid(message.To));
                break;
        }
    }

    /// <summary>
    /// Checks that a vote is rejected only for a valid reason (Raft paper, sections 5.1 and 5.4.1; thesis, section 6.2). Otherwise, a group could be
    /// left without a leader.
    /// </summary>
    public void Refused(GroupId group, NodeUid voter, RaftMessage request, VoterState state, RaftMessage refusal)
    {
        if (!options.CheckInside || refusal.To != request.From || refusal.VoteResponse.PreVote != request.VoteRequest.PreVote) return;
        var candidate = new LogEnd(request.VoteRequest.LastLogTerm, request.VoteRequest.LastLogIndex);
        var isBound = request.Term == state.Term && state.Vote.Value != request.From && !(state.Vote.IsNone && state.Leader.IsNone);
        Check(
            request.Term < state.Term || isBound || state.IsSuspect || !candidate.IsAtLeast(state.End),
            group,
            $"{voter} denies its vote to {new NodeUid(request.From)} in term {request.Term}, whose log ends at {candidate}; "
                + $"the voter's state is {state}");
    }

    /// <summary>Checks that a replica that lost part of its log and is trusted again holds every committed entry that it had acknowledged.</summary>
    void Trusted(GroupId group, RaftNode core)
    {
        coverage.Count("suspect replica repaired");
        if (!options.CheckInside) return;
        var model = Model(core.Self, group);
        var committed = CommittedOf(group);
        for (var index = 1UL; index <= (ulong)committed.Count; index++)
        {
            var term = committed[(int)index - 1].Term;
            if (!model.PromisedBefore(index, term)) continue;
            Check(
                core.Snapshot?.Index >= index || core.FirstIndex > index || core.TermAt(index) == term,
                group, $"{core.Self} is trusted without entry {index} of term {term}, which it promised and which is committed");
        }
    }

    /// <summary>
    /// Checks an advance of a replica's commit index: state machine safety holds, and the entries are durable on a real majority of disks.
    /// </summary>
    public void CommitMoved(GroupId group, RaftNode core)
    {
        var committed = CommittedOf(group);
        for (var index = (ulong)committed.Count + 1; index <= core.CommitIndex; index++)
        {
            if (core.EntryAt(index) is not { } entry)
            {
                Check(
                    !options.CheckInside, group, $"{core.Self} reports {index} as committed, but does not hold it, and no node committed it before");
                return;
            }

            committed.Add(new Committed(entry.Term, ContentOf(entry), core.Term));
            if (!options.CheckInside || _over.Contains(group)) continue;
            var holders = _models.Where(m => m.Key.Group == group && m.Value.Holds(index, entry.Term)).Select(m => m.Key.Node.Value).ToHashSet();
            var config = core.ConfigAt(index);
            Check(
                (IsMajority(config.Voters, holders)
                    && (config.OutgoingVoters.Count == 0 || IsLeftLater(core, index) || IsMajority(config.OutgoingVoters, holders)))
                || IsTakenBack(core, config, holders),
                group,
                $"entry {index} of term {entry.Term} is committed at {core.Self} under {config}, "
                    + $"and durable on the disks of {string.Join(", ", holders.Order())}");
            if (entry.Kind == EntryKind.Config && config.Voters.Any(v => v > GroupSimulation.UidsPerDisk)) coverage.Count("wiped node replaced");
            if (entry.Kind == EntryKind.Config)
                coverage.Count(config.OutgoingVoters.Count > 0 ? "joint configuration committed" : "configuration committed");
        }
    }

    /// <summary>
    /// Returns whether a later entry leaves the joint configuration. Under that entry, the new voters decide alone, including on earlier entries.
    /// </summary>
    static bool IsLeftLater(RaftNode core, ulong index)
    {
        for (var later = index + 1; later <= core.LastIndex; later++)
        {
            if (core.EntryAt(later) is { Kind: EntryKind.Config }) return true;
        }

        return false;
    }

    /// <summary>Returns whether a joint configuration was rolled back. The old voters commit it together with the entry that rolls it back.</summary>
    bool IsTakenBack(RaftNode core, GroupConfig joint, HashSet<ulong> holders)
    {
        if (joint.OutgoingVoters.Count == 0 || !core.ConfigAt(core.CommitIndex).Voters.Equals(joint.OutgoingVoters)) return false;
        coverage.Count("joint configuration taken back");
        return IsMajority(joint.OutgoingVoters, holders);
    }

    static bool IsMajority(IReadOnlyCollection<ulong> voters, HashSet<ulong> holders) => voters.Count(holders.Contains) > voters.Count / 2;

    /// <summary>Checks state machine agreement: every replica applies the same committed entry and gets the same result.</summary>
    public void Applied(GroupId group, NodeUid node, Entry entry, ulong result)
    {
        if (!options.CheckInside) return;
        var committed = CommittedOf(group);
        Check(entry.Index <= (ulong)committed.Count, group, $"{node} applies {entry.Index}, but the commit index is {committed.Count}");
        var known = committed[(int)entry.Index - 1];
        Check(
            known.Term == entry.Term && known.Content == ContentOf(entry),
            group,
            $"{node} applies an entry of term {entry.Term} at {entry.Index}, where one of term {known.Term} was committed");
        var first = _results.TryAdd((group, entry.Index), result) ? result : _results[(group, entry.Index)];
        Check(first == result, group, $"applying {entry.Index} gave a different result at {node} than at other replicas");
    }

    /// <summary>Checks that the states of two replicas after the same entry are identical, byte for byte.</summary>
    public void Captured(GroupId group, NodeUid node, ulong index, ulong hash)
    {
        coverage.Count("snapshot taken");
        if (!options.CheckInside) return;
        var first = _snapshots.TryAdd((group, index), hash) ? hash : _snapshots[(group, index)];
        Check(first == hash, group, $"the state after {index} at {node} differs from another replica's");
    }

    /// <summary>Checks the state that a node recovered after a restart.</summary>
    public void Recovered(NodeUid node, IReadOnlyList<RecoveredGroup> groups, bool wasDamaged)
    {
        foreach (var found in groups)
        {
            Check(
                found.Suspicion is null || wasDamaged || !options.CheckInside
                    || (found.Suspicion.IsForgotten && Model(node, found.Group).MayBeForgotten),
                found.Group, $"{node} restarts and finds damage, although none was injected: {found.Suspicion}");
            var committed = CommittedOf(found.Group);
            Model(node, found.Group).Recover(
                found,
                (index, term) => index <= (ulong)committed.Count && committed[(int)index - 1].Term == term,
                (ok, message) => Check(ok || !options.CheckInside, found.Group, $"{node} restarts: {message}"));
        }
    }

    /// <summary>Records that a node deleted a replica because its group removed it or has ended.</summary>
    public void Left(GroupId group, NodeUid node, LogWrite write, bool isOver)
    {
        Model(node, group).Append(write);
        if (isOver) _over.Add(group);
    }

    /// <summary>Records the injected loss of a disk, and with it of everything that the node had promised.</summary>
    public void Forget(NodeUid node)
    {
        foreach (var key in _models.Keys.Where(k => k.Node == node).ToList()) _models.Remove(key);
    }

    public static void Check(bool ok, GroupId group, string message)
    {
        if (!ok) throw new OracleViolationException(string.Create(CultureInfo.InvariantCulture, $"group {group}: {message}"));
    }

    void Voted(GroupId group, ulong term, NodeUid voter, NodeUid candidate)
    {
        var known = _votes.TryAdd((group, term, voter), candidate) ? candidate : _votes[(group, term, voter)];
        Check(known == candidate, group, $"{voter} votes in term {term} for {known} and for {candidate}");
        var model = Model(voter, group);
        Check(!model.IsSuspect, group, $"{voter} votes in term {term} although it lost a part of its log");
        Check(
            model.HardState.Term > term || (model.HardState.Term == term && model.HardState.Vote == candidate),
            group,
            $"{voter} sends a vote of term {term} for {candidate}, but its durable state is term {model.HardState.Term}, "
                + $"vote {model.HardState.Vote}");
    }

    List<Committed> CommittedOf(GroupId group)
    {
        if (!_committed.TryGetValue(group, out var list)) _committed.Add(group, list = []);
        return list;
    }

    static ulong ContentOf(Entry entry) => StableHash.Of(entry.Payload.Span) ^ ((ulong)entry.Kind * 0x9e3779b97f4a7c15);

    /// <summary>A committed entry. <c>CommitTerm</c> is the term of the replica at which the commit was first seen.</summary>
    readonly record struct Committed(ulong Term, ulong Content, ulong CommitTerm);
}

/// <summary>A replica's state at the time of a vote request.</summary>
readonly record struct VoterState(ulong Term, NodeUid Vote, NodeUid Leader, LogEnd End, bool IsSuspect);
