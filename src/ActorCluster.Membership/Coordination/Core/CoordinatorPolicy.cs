using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Membership;

/// <summary>Settings for the coordinator's decisions, in milliseconds on the leader's monotonic clock.</summary>
/// <param name="GraceMs">How long a member must be continuously Unreachable before it is removed.</param>
/// <param name="StableMs">
/// How long the set of Unreachable members must be unchanged before any member is removed. The loss of many members at once (a switch, a rack, a bad
/// deployment) is one event, and decisions must not be based on part of it.
/// </param>
public sealed record CoordinatorPolicyOptions(long GraceMs = 30_000, long StableMs = 5_000);

/// <summary>The state of the coordinator group as seen by its leader.</summary>
/// <param name="VotersAreSettled">Whether the group's committed configuration matches the voters in the view.</param>
/// <param name="IsForced">
/// Whether an operator forced the group onto its only remaining replica by declaring the others permanently lost. In that case, the leader does not
/// wait for contact with a majority of the members, or the cluster could never grow back.
/// </param>
readonly record struct CoordinatorGroupState(bool VotersAreSettled, bool IsForced = false);

/// <summary>
/// Determines what the coordinator's leader proposes, based on the committed view, the observations and the time. Gossip detects failures, but a
/// quorum decides: every result here is only a proposal, and a removal also requires the leader to be in contact with more than half of all
/// non-removed members (guarantee G5). A new leader restarts every grace period.
/// </summary>
sealed class CoordinatorPolicy(CoordinatorPolicyOptions? options = null)
{
    /// <summary>
    /// How long a new process at a different address must claim a member's uid before its incarnation is committed. The old process may still be
    /// running, with the new one on a copy of its data. The old process will have objected within this time (see <see cref="ClaimedIncarnation"/>).
    /// </summary>
    public const long ObjectWithinMs = 2000;

    /// <summary>The maximum number of voters. More would slow down every decision without a useful gain in fault tolerance.</summary>
    public const int MaxVoters = 5;

    readonly CoordinatorPolicyOptions _options = options ?? new CoordinatorPolicyOptions();
    readonly SortedDictionary<ulong, Silence> _unreachable = [];
    readonly SortedDictionary<ulong, LeaveProgress> _leaving = [];
    readonly SortedDictionary<ulong, string> _heldBack = [];

    /// <summary>
    /// The members for which a newer incarnation than the committed one has been reported, with the committed incarnation and the time of the first
    /// report.
    /// </summary>
    readonly SortedDictionary<ulong, (ulong Committed, long SinceMs)> _restarted = [];
    long _unreachableChanged;
    ulong? _renewedFrom;

    /// <summary>Discards all timers and progress. Called when this node gains or loses leadership.</summary>
    public void Reset(long nowMs)
    {
        _unreachable.Clear();
        _leaving.Clear();
        _restarted.Clear();
        _unreachableChanged = nowMs;
        _renewedFrom = null;
    }

    /// <summary>Gets the human-readable reasons why admissions or removals were deferred in the last decision, by member uid.</summary>
    public IReadOnlyDictionary<ulong, string> HeldBack => _heldBack;

    /// <summary>Gets what each leaving member is still needed for.</summary>
    public IReadOnlyDictionary<ulong, LeaveProgress> Leaving => _leaving;

    /// <summary>Returns the commands to propose now. Each is safe to propose again until it appears in the view.</summary>
    /// <param name="nowMs">The current time.</param>
    /// <param name="view">The committed view that the leader has applied.</param>
    /// <param name="table">The leader's member table, at that view or a later one.</param>
    /// <param name="inContact">Returns whether the leader has recently heard directly from a member.</param>
    /// <param name="group">The state of the coordinator group as seen by its leader.</param>
    public IReadOnlyList<CoordinatorCommand> Decide(
        long nowMs, CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, CoordinatorGroupState group)
    {
        _heldBack.Clear();
        if (view.View == 0) return [];
        if (group.IsForced && view.PrunedView < (_renewedFrom ??= view.View))
            // Renew first, so that no other decision reuses a view number that was already issued.
            return [new CoordinatorCommand { ClusterId = view.ClusterId, Renew = new RenewDecision() }];

        var commands = new List<CoordinatorCommand>();
        Admit(view, table, inContact, commands);
        Update(nowMs, view, table, inContact, commands);
        Remove(nowMs, view, table, inContact, group, commands);
        foreach (var command in commands) command.ClusterId = view.ClusterId;
        return commands;
    }

    /// <summary>
    /// Returns the command for a node that requests to join. A member that has the same address or name is replaced only if it is observed as
    /// Unreachable and the conditions for a removal hold. Otherwise, the join is a conflict, which is reported when the command is applied.
    /// </summary>
    public static CoordinatorCommand Join(
        NodeInfo node, CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, bool isForced = false)
    {
        var join = new JoinDecision { Node = node };
        foreach (var member in view.Members)
        {
            if (member.State == MemberState.Removed || member.Node.Uid == node.Uid) continue;
            if (member.Node.Address != node.Address && member.Node.Name != node.Name) continue;
            var gone = table.Find(new NodeUid(member.Node.Uid)) is { } seen && IsGone(seen, table.Self, inContact);
            if (gone && (isForced || HasContactMajority(view, table, inContact))) join.Replaces.Add(member.Node.Uid);
        }

        return new CoordinatorCommand { ClusterId = view.ClusterId, Join = join };
    }

    /// <summary>
    /// Detects a node that runs on a copy of a member's data: it requests to join with the uid of a member that is responding at another address. As
    /// a newer incarnation, it would terminate that member, so it is rejected as long as the leader hears from the member.
    /// </summary>
    /// <param name="node">The node that requests to join.</param>
    /// <param name="table">The leader's member table.</param>
    /// <param name="wasHeard">
    /// Returns whether the leader has recently heard from any incarnation of a member. Other members may report the newest incarnation before the
    /// leader hears from it directly.
    /// </param>
    public static AuthorityConflict? FindOriginal(NodeInfo node, MembershipSnapshot table, Func<NodeUid, bool> wasHeard)
    {
        var uid = new NodeUid(node.Uid);
        if (table.Find(uid) is not { State: not MemberState.Removed } member || member.Address == node.Address
            || (uid != table.Self && !wasHeard(uid)))
            return null;
        return new AuthorityConflict(
            node.Address, node.Name, uid, uid, $"node {uid} is running and responding at {member.Address}: {node.Address} has a copy of its data");
    }

    /// <summary>
    /// Evaluates an operator's request to remove a member. The usual conditions for a removal apply, and the member must be unresponsive or leaving.
    /// A responsive member can leave gracefully, and would rejoin if it were removed.
    /// </summary>
    /// <returns>The command to propose, or the reason for rejecting the request.</returns>
    public static (CoordinatorCommand? Command, string Refusal) RemoveByHand(
        NodeUid uid, string reason, CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, bool isForced = false)
    {
        if (view.Members.FirstOrDefault(m => m.Node.Uid == uid.Value) is not { } record) return (null, $"node {uid} is not a member");
        if (record.State == MemberState.Removed) return (null, $"{record.Node.Name} was already removed: {record.Reason}");
        if (record.State != MemberState.Leaving && table.Find(uid) is { } member && !IsGone(member, table.Self, inContact))
            return (null, $"{record.Node.Name} is responding, or was a moment ago: have it leave instead, or stop it first");
        if (!isForced && Contact(view, table, inContact).Shortage(view.Removal) is { } shortage)
            return (null, $"{record.Node.Name} is not removed: {shortage}");
        var command = RemoveCommand(record, reason, left: record.State == MemberState.Leaving);
        command.ClusterId = view.ClusterId;
        return (command, "");
    }

    /// <summary>Returns whether the leader is in contact with more than half of all non-removed members, including itself.</summary>
    public static bool HasContactMajority(CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact) =>
        Contact(view, table, inContact).Shortage(null) is null;

    /// <summary>
    /// Chooses the coordinator group's voters: five if there are five or more members, three if there are three or more, and otherwise one. A voter
    /// keeps its vote until it leaves or is removed, and is then replaced by a member that is Up and in contact. If there is no replacement, a
    /// removed voter stays on the list unless dropping it shrinks the quorum; a leaving voter is dropped, because the group must not need it when it
    /// stops. There are never four voters, because four tolerate no more failures than three. Voters are spread across zones as evenly as possible,
    /// so that losing a zone does not lose the majority if that can be avoided.
    /// </summary>
    /// <param name="view">The committed view.</param>
    /// <param name="table">The leader's member table.</param>
    /// <param name="inContact">Returns whether the leader has recently heard directly from a member.</param>
    /// <param name="isOnItsWay">
    /// Whether a configuration change is still in progress. A removed member that has yet to join the group never will, so it is not waited for.
    /// </param>
    /// <returns>The decision to propose, or null if the voters need no change.</returns>
    public static CoordinatorCommand? Voters(CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, bool isOnItsWay = false)
    {
        if (view.View == 0 || HasItsVoters(view)) return null;
        var standing = view.Members.Where(m => m.State is MemberState.Up or MemberState.Joining).Select(m => m.Node.Uid).ToHashSet();
        var oneLeaves = view.Members.Any(m => m.State == MemberState.Leaving && view.CoordinatorVoters.Contains(m.Node.Uid));
        var candidates = view.Members.Where(m => m.State == MemberState.Up).ToList();

        // Diskless members could take the majority from those whose votes survive a restart.
        if (Wanted(candidates.Count(m => !m.Node.IsDiskless)) > 1) candidates.RemoveAll(m => m.Node.IsDiskless);
        var up = candidates.Select(m => new NodeUid(m.Node.Uid)).Order().ToList();
        var wanted = Wanted(up.Count);
        var voters = view.CoordinatorVoters.Where(standing.Contains).ToList();
        var free = up.Where(IsThere).Select(uid => uid.Value).Except(voters).ToList();
        var zones = view.Members.ToDictionary(m => m.Node.Uid, m => m.Node.Zone);
        int InZoneOf(ulong uid) => voters.Count(v => zones[v] == zones[uid]);
        while (voters.Count < wanted && free.Count > 0)
        {
            var next = free.MinBy(InZoneOf);
            free.Remove(next);
            voters.Add(next);
        }

        if (voters.Count == 4)
        {
            var others = voters.Where(v => v != table.Self.Value);
            voters.Remove(others.OrderBy(v => IsThere(new NodeUid(v))).ThenByDescending(InZoneOf).ThenByDescending(v => v).First());
        }

        // Move one vote at a time, and only if that improves the balance between zones, so that rebalancing terminates.
        if (voters.Count == wanted && wanted > 1 && free.Count > 0)
        {
            var (crowded, better) = (voters.Where(v => v != table.Self.Value).MaxBy(InZoneOf), free.MinBy(InZoneOf));
            if (InZoneOf(crowded) - InZoneOf(better) >= 2) voters[voters.IndexOf(crowded)] = better;
        }

        // If one of three voters leaves and another is dead, the remaining two have no quorum. The leaving voter must wait for a replacement.
        if (voters.Count(v => IsThere(new NodeUid(v))) < QuorumMath.Majority(voters.Count)) return null;

        // Two voters are no better than one.
        if (voters.Count == 0 || voters.Count < wanted && voters.Count > view.CoordinatorVoters.Count) return null;
        if (voters.Count < view.CoordinatorVoters.Count && !oneLeaves && !isOnItsWay
            && QuorumMath.Majority(voters.Count) >= QuorumMath.Majority(view.CoordinatorVoters.Count))
            return null;
        if (voters.Order().SequenceEqual(view.CoordinatorVoters.Order())) return null;
        return new CoordinatorCommand { ClusterId = view.ClusterId, Voters = new VotersDecision { Uids = { voters.Order() } } };

        bool IsThere(NodeUid uid) => uid == table.Self || inContact(uid) && table.Find(uid) is { State: MemberState.Up };
    }

    /// <summary>
    /// Returns the voters that a new coordinator replica assumes until it has the group's log. They exclude its own node, so that it decides nothing.
    /// If this node is to be the only voter, other known members are used, even if they are Removed.
    /// </summary>
    public static IReadOnlyList<NodeUid> VotersBefore(MembershipSnapshot table)
    {
        var others = table.CoordinatorVoters.Where(v => v != table.Self).ToList();
        return others.Count > 0 ? others : [.. table.Members.Keys.Where(m => m != table.Self).Take(MaxVoters)];
    }

    static int Wanted(int up) => up >= 5 ? MaxVoters : up >= 3 ? 3 : 1;

    /// <summary>
    /// Checks quickly for the common case: the number of voters is correct, all of them are Up or Joining, and there is only one zone.
    /// </summary>
    static bool HasItsVoters(CommittedView view)
    {
        int up = 0, voters = 0;
        for (var i = 0; i < view.Members.Count; i++)
        {
            var member = view.Members[i];
            if (!string.Equals(member.Node.Zone, view.Members[0].Node.Zone, StringComparison.Ordinal)) return false;
            if (member.State == MemberState.Up) up++;
            if (member.State is MemberState.Up or MemberState.Joining && view.CoordinatorVoters.Contains(member.Node.Uid)) voters++;
        }

        return voters == view.CoordinatorVoters.Count && voters == Wanted(up);
    }

    /// <summary>
    /// Counts the members that the leader is in contact with, including itself. A joining node counts only from its admission. No group needs it
    /// before then, and a few nodes that can never be reached could otherwise make up half of the members and block every removal. The initial
    /// members, those of view 1, always count.
    /// </summary>
    public static LeaderContact Contact(CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact)
    {
        int contact = 0, standing = 0;
        foreach (var member in view.Members)
        {
            if (member.State == MemberState.Removed || member is { State: MemberState.Joining, View: > 1 }) continue;
            standing++;
            var uid = new NodeUid(member.Node.Uid);
            if (uid == table.Self || inContact(uid)) contact++;
        }

        return new LeaderContact(contact, standing);
    }

    void Admit(CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, List<CoordinatorCommand> commands)
    {
        var admit = new AdmitDecision();
        foreach (var member in view.Members)
        {
            var uid = new NodeUid(member.Node.Uid);
            if (member.State != MemberState.Joining) continue;
            if (uid == table.Self || inContact(uid)) admit.Uids.Add(uid.Value);
            else HoldBack(uid.Value, "not admitted yet: the coordinator's leader is not in contact with it");
        }

        if (admit.Uids.Count > 0) commands.Add(new CoordinatorCommand { Admit = admit });
    }

    /// <summary>
    /// Proposes newer incarnations. A newer incarnation terminates the older one, so the leader must have heard it directly from the node.
    /// </summary>
    void Update(long nowMs, CommittedView view, MembershipSnapshot table, Func<NodeUid, bool> inContact, List<CoordinatorCommand> commands)
    {
        foreach (var member in view.Members)
        {
            if (member.State == MemberState.Removed) continue;
            if (table.Find(new NodeUid(member.Node.Uid)) is not { } seen || seen.Incarnation <= member.Node.Incarnation)
            {
                _restarted.Remove(member.Node.Uid);
                continue;
            }

            if (!_restarted.TryGetValue(seen.Uid.Value, out var restarted) || restarted.Committed != member.Node.Incarnation)
                _restarted[seen.Uid.Value] = restarted = (member.Node.Incarnation, nowMs);
            if (nowMs - restarted.SinceMs < ObjectWithinMs && MemberRules.MayBeCopy(seen.Node, member.Node)) continue;
            if (seen.Uid != table.Self && !inContact(seen.Uid)) continue;
            if (RefuseUpdate(view, seen.Node) is { } refusal) HoldBack(seen.Uid.Value, $"restarted, but its update was rejected: {refusal}");
            else commands.Add(UpdateCommand(seen.Node));
        }
    }

    /// <summary>
    /// Returns why a member's newest incarnation cannot be committed, or null if it can. This is checked here as well as on apply, because a command
    /// is proposed until it appears in the view, and one that is always rejected would fill the log.
    /// </summary>
    static string? RefuseUpdate(CommittedView view, NodeInfo node) =>
        Capabilities.Refusal(node, view.Capability) ?? MemberRules.FindNamesake(view.Members, node)?.Reason;

    /// <summary>
    /// Returns whether a leaving member can be removed, which requires that no group needs it, however long that takes. A timeout would cost the
    /// majority of groups that are waiting for a dead member or a slow copy. A pending leave is visible, can be canceled, and can be completed
    /// manually.
    /// </summary>
    bool MayLeave(CommittedView view, ulong uid, bool votersAreSettled)
    {
        var progress = _leaving[uid] = LeaveProgress.Of(view, uid, votersAreSettled);
        if (view.Members.All(m => m.State != MemberState.Up)) HoldBack(uid, "cannot leave: no other member would remain to hold the cluster's state");
        else if (progress.IsDone) return true;
        else HoldBack(uid, $"cannot leave yet: {progress}");
        return false;
    }

    void Remove(
        long nowMs,
        CommittedView view,
        MembershipSnapshot table,
        Func<NodeUid, bool> inContact,
        CoordinatorGroupState group,
        List<CoordinatorCommand> commands)
    {
        _leaving.Clear();
        var unreachable = table.Members.Values.Where(m => IsGone(m, table.Self, inContact)).ToDictionary(m => m.Uid.Value);
        foreach (var back in _unreachable.Where(e => !unreachable.TryGetValue(e.Key, out var m) || m.Incarnation != e.Value.Incarnation)
            .Select(e => e.Key).ToArray())
        {
            _unreachable.Remove(back);
            _unreachableChanged = nowMs;
        }

        foreach (var (uid, member) in unreachable)
        {
            if (_unreachable.ContainsKey(uid)) continue;
            _unreachable[uid] = new Silence(member.Incarnation, nowMs);
            _unreachableChanged = nowMs;
        }

        var contact = Contact(view, table, inContact);
        foreach (var record in view.Members)
        {
            var uid = record.Node.Uid;
            if (record.State == MemberState.Leaving && MayLeave(view, uid, group.VotersAreSettled))
            {
                // The member is leaving, so remove it under every policy, whether or not it is reachable.
                if (!group.IsForced && contact.Shortage(null) is { } few) HoldBack(uid, $"not removed: {few}");
                else commands.Add(RemoveCommand(record, "left", left: true));
                continue;
            }

            if (!_unreachable.TryGetValue(uid, out var gone))
            {
                if (table.Find(new NodeUid(uid)) is { State: MemberState.Unreachable })
                    HoldBack(uid, "not removed: other members report it unreachable, but the coordinator's leader is in contact with it");
                continue;
            }

            var member = unreachable[uid];
            if (MustWait(nowMs, gone, view.Removal, group.IsForced ? null : contact.Shortage(view.Removal)) is { } wait) HoldBack(uid, wait);
            // A newer process ran but disappeared before the leader heard from it.
            else if (gone.Incarnation != record.Node.Incarnation && RefuseUpdate(view, member.Node) is null) commands.Add(UpdateCommand(member.Node));
            else commands.Add(RemoveCommand(record, RemovalReason(member, (nowMs - gone.Since) / 1000)));
        }
    }

    void HoldBack(ulong uid, string why) => _heldBack[uid] = _heldBack.TryGetValue(uid, out var known) ? $"{known}; {why}" : why;

    static string RemovalReason(Member member, long seconds) => member.State == MemberState.Joining
        ? string.Create(
            CultureInfo.InvariantCulture,
            $"never admitted: the coordinator's leader had no contact with it for {seconds} s ({member.Evidence})")
        : string.Create(CultureInfo.InvariantCulture, $"unreachable for {seconds} s: {member.Evidence}");

    /// <summary>Returns why the removal of an unresponsive member must wait, or null if it can be removed now.</summary>
    string? MustWait(long nowMs, Silence gone, RemovalPolicy? policy, string? shortage)
    {
        var dueSince = gone.DueSince;
        gone.DueSince = null;
        if (policy is { Mode: RemovalMode.Manual }) return "not removed: the removal policy is manual, so an operator must remove it";
        if (nowMs - gone.Since < _options.GraceMs)
            return string.Create(
                CultureInfo.InvariantCulture,
                $"not removed yet: out of contact for {(nowMs - gone.Since) / 1000} s, the grace period is {_options.GraceMs / 1000} s");
        if (shortage is not null) return $"not removed: {shortage}";

        // Wait for stability for at most one more grace period, or one flapping member would prevent the removal of all dead members.
        gone.DueSince = dueSince ?? nowMs;
        return nowMs - _unreachableChanged >= _options.StableMs || nowMs - gone.DueSince >= Math.Max(_options.GraceMs, _options.StableMs)
            ? null
            : string.Create(
                CultureInfo.InvariantCulture,
                $"not removed yet: the set of Unreachable members changed {nowMs - _unreachableChanged} ms ago");
    }

    /// <summary>
    /// Returns whether a member is Unreachable or Joining and is not in contact with the leader. A member that the leader hears from directly is
    /// alive, whatever other members report.
    /// </summary>
    static bool IsGone(Member member, NodeUid self, Func<NodeUid, bool> inContact) =>
        member.State is MemberState.Unreachable or MemberState.Joining && member.Uid != self && !inContact(member.Uid);

    static CoordinatorCommand UpdateCommand(NodeInfo node)
    {
        var update = node.Clone();
        update.Load = null; // Load changes constantly and is not part of the decision.
        update.Fitness = null;
        return new CoordinatorCommand { Update = update };
    }

    static CoordinatorCommand RemoveCommand(MemberRecord record, string reason, bool left = false) => new()
    {
        Remove = new RemoveDecision { Uid = record.Node.Uid, Incarnation = record.Node.Incarnation, Reason = reason, Left = left },
    };

    /// <summary>Tracks an unresponsive member.</summary>
    sealed class Silence(ulong incarnation, long since)
    {
        public ulong Incarnation => incarnation;

        public long Since => since;

        /// <summary>
        /// The time since which the removal has been waiting only for the set of Unreachable members to stabilize, or null if it is not due.
        /// </summary>
        public long? DueSince { get; set; }
    }
}
