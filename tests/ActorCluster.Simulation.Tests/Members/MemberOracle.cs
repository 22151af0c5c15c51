using System.Globalization;
using ActorCluster.Membership;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Simulation.Tests;

/// <summary>
/// Observes every table change and every decision, and compares them with the ground truth. It throws when an invariant is violated. The invariants
/// are a single order of views with one content each, only legal transitions, and no removal of a running member that the coordinator's leader hears
/// from. It also counts transient errors: false accusations of healthy nodes.
/// </summary>
sealed class MemberOracle
{
    /// <summary>
    /// The time that a node gets to recover after it resumes or joins. After that, an Unreachable verdict about it or by it can count as false.
    /// </summary>
    const long RecoveryMs = 3000;

    readonly MemberSimulation _simulation;
    readonly List<ulong> _viewHashes = [0];
    readonly ulong[] _viewOf;
    readonly HashSet<NodeUid> _removedOnce = [];
    readonly Dictionary<NodeUid, HashSet<int>> _showUnreachable = [];

    internal MemberOracle(MemberSimulation simulation)
    {
        _simulation = simulation;
        _viewOf = new ulong[simulation.Options.Nodes + simulation.Options.Newcomers];
    }

    /// <summary>
    /// Gets the number of times that a failure detector declared a node Unreachable although the node was healthy and reachable from it.
    /// </summary>
    public long FalseAccusations { get; private set; }

    /// <summary>Gets the number of times that a node's table began to show a healthy, reachable node as Unreachable.</summary>
    public long FalselyShown { get; private set; }

    /// <summary>Gets the number of removals of running nodes, whether or not they were partitioned.</summary>
    public long RunningRemoved { get; private set; }

    /// <summary>
    /// Gets the number of removals of healthy nodes that had two-way connectivity to the leader. If the leader had recently heard from the node, the
    /// removal also violates an invariant.
    /// </summary>
    public long HealthyRemoved { get; private set; }

    public long Removals { get; private set; }

    /// <summary>Gets or sets a callback that receives each member after each of its steps, and is used to wait for a condition.</summary>
    internal Action<SimMember>? Watch { get; set; }

    /// <summary>Returns the number of running members whose tables show a node as Unreachable.</summary>
    public int ShownUnreachableBy(NodeUid uid) => _showUnreachable.TryGetValue(uid, out var by) ? by.Count : 0;

    /// <summary>
    /// Gets a value that indicates whether all running members have the committed view and show exactly the stopped members as Unreachable.
    /// </summary>
    public bool IsConverged
    {
        get
        {
            var running = _simulation.Members.Count(m => m.IsRunning);
            var records = _simulation.Coordinator.View.Members.ToDictionary(r => r.Node.Uid);
            foreach (var member in _simulation.Members)
            {
                if (member.IsRunning && member.Table.View != _simulation.Coordinator.View.View) return false;
                var record = records.GetValueOrDefault(member.Uid.Value);
                var shownBy = ShownUnreachableBy(member.Uid);
                if (member.IsRunning
                    ? shownBy != 0 || record is not { State: MemberState.Up }
                    : record is { State: MemberState.Up } && shownBy != running)
                    return false;
            }

            return true;
        }
    }

    /// <summary>Describes why <see cref="IsConverged"/> is false, for use in a failure message.</summary>
    public string Describe()
    {
        var behind = _simulation.Members.Where(m => m.IsRunning && m.Table.View != _simulation.Coordinator.View.View).Select(
            m => $"{m.Info.Name} at view {m.Table.View}");
        var shown = _showUnreachable.Where(s => s.Value.Count > 0).Select(
            s => $"{_simulation.Of(s.Key).Info.Name} is Unreachable for {s.Value.Count}");
        var states = _simulation.Coordinator.View.Members.Where(m => m.State != MemberState.Up).Select(m => $"{m.Node.Name} is {m.State}");
        return string.Create(
            CultureInfo.InvariantCulture,
            $"at {_simulation.NowMs} ms, view {_simulation.Coordinator.View.View}: "
                + $"{string.Join("; ", behind.Concat(shown).Concat(states).Take(20))}");
    }

    internal void Stopped(SimMember member)
    {
        foreach (var by in _showUnreachable.Values) by.Remove(member.Index);
        _viewOf[member.Index] = 0;
        Trace("stopped", member, 0, 0, 0);
    }

    internal void Committed(CommittedView before, CommittedView after, SimMember? leader)
    {
        Invariant.Check(after.View == before.View + 1 && (ulong)_viewHashes.Count == after.View, $"view {after.View} follows view {before.View}");
        _viewHashes.Add(CommittedViews.Hash(after));
        var states = before.Members.ToDictionary(m => m.Node.Uid);
        foreach (var record in after.Members)
        {
            var from = states.TryGetValue(record.Node.Uid, out var known) ? known.State : MemberState.Unspecified;
            if (from == record.State) continue;
            Invariant.Check(
                MemberRules.IsLegal(from, record.State),
                $"a view holds an illegal transition of {record.Node.Name}: {from} to {record.State}");
            if (record.State == MemberState.Removed) Removed(record, leader);
            _simulation.World.Trace.Add(new SimEvent(
                _simulation.World.NowMicros, "committed view from to", record.Node.Uid, 0, after.View, (ulong)from, (ulong)record.State));
        }
    }

    void Removed(MemberRecord record, SimMember? leader)
    {
        Removals++;
        _removedOnce.Add(new NodeUid(record.Node.Uid));
        var member = _simulation.Of(new NodeUid(record.Node.Uid));
        if (!member.IsRunning || member.Info.Incarnation != record.Node.Incarnation || record.Reason.StartsWith("left", StringComparison.Ordinal))
            return;
        RunningRemoved++;
        if (leader is null || !IsWellFor(leader, member)) return;
        HealthyRemoved++;
        Invariant.Check(
            !leader.Gossip.IsFresh(member.Uid, record.Node.Incarnation, _simulation.NowMs),
            $"{member.Info.Name} is removed while the coordinator's leader still receives its heartbeats: {record.Reason}");
    }

    /// <summary>Records a failure detector's verdict.</summary>
    internal void Accused(SimMember by, Observed observed)
    {
        var subject = _simulation.Of(observed.Subject);
        Trace("accused subject reachability", by, observed.Subject.Value, (ulong)observed.Reachability, observed.Incarnation);
        if (observed.Reachability == Reachability.ObservedUnreachable && observed.Incarnation == subject.Info.Incarnation && IsWellFor(by, subject))
            FalseAccusations++;
    }

    internal void Happened(SimMember at, MembershipEvent happened)
    {
        switch (happened)
        {
            case MemberStateChanged change:
                Trace("state subject from to", at, change.Uid.Value, (ulong)change.Previous, (ulong)change.Current);
                Changed(at, change);
                break;
            case ViewConflict conflict:
                throw new InvariantViolationException($"{at.Info.Name} received conflicting content for view {conflict.View}");
            case OwnIncarnationIsOld old:
                Invariant.Check(
                    _simulation.Members.Count(m => m.Uid == at.Uid) > 1,
                    $"{at.Info.Name} is reported with incarnation {old.Known}, but its own is {old.Own}");
                break;
        }
    }

    void Changed(SimMember at, MemberStateChanged change)
    {
        // A table may skip views, but a member can become Joining again only if it was removed.
        Invariant.Check(
            change.Current != MemberState.Joining || change.Previous is MemberState.Unspecified or MemberState.Removed
                || _removedOnce.Contains(change.Uid),
            $"{at.Info.Name} shows an illegal transition of {change.Name}: {change.Previous} to {change.Current}");
        if (!_showUnreachable.TryGetValue(change.Uid, out var by)) _showUnreachable[change.Uid] = by = [];
        if (change.Current == MemberState.Unreachable)
        {
            by.Add(at.Index);
            if (IsWellFor(at, _simulation.Of(change.Uid)) && change.Incarnation == _simulation.Of(change.Uid).Info.Incarnation) FalselyShown++;
        }
        else
        {
            by.Remove(at.Index);
        }
    }

    internal void Stepped(SimMember member)
    {
        var view = member.Table.View;
        if (view != _viewOf[member.Index])
        {
            Invariant.Check(view > _viewOf[member.Index], $"{member.Info.Name} went back from view {_viewOf[member.Index]} to {view}");
            Invariant.Check(
                (int)view < _viewHashes.Count && member.Table.ViewHash == _viewHashes[(int)view],
                $"{member.Info.Name} has a view {view} that differs from the committed one");
            _viewOf[member.Index] = view;
            Trace("learnt view", member, view, 0, 0);
        }

        Watch?.Invoke(member);
    }

    /// <summary>Returns whether both members have been healthy for a while and have two-way connectivity.</summary>
    bool IsWellFor(SimMember one, SimMember other) =>
        one.IsWell
            && other.IsWell
            && _simulation.NowMs - Math.Max(one.WellSinceMs, other.WellSinceMs) >= RecoveryMs
            && _simulation.NowMs - _simulation.MendedMs >= RecoveryMs
        && !_simulation.Network.IsCut(one.Index, other.Index) && !_simulation.Network.IsCut(other.Index, one.Index);

    void Trace(string kind, SimMember at, ulong a, ulong b, ulong c) =>
        _simulation.World.Trace.Add(new SimEvent(_simulation.World.NowMicros, kind, at.Uid.Value, 0, a, b, c));
}
