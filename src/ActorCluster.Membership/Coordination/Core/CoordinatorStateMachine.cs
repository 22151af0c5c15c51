using System.Collections.Immutable;
using ActorCluster.Membership.Compatibility;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Membership;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>
/// The coordinator group's replicated state machine: the membership and the parts that other projects registered. It is a pure function of its log.
/// Every command that changes the state increments the view number by exactly one, except for the renewal after a forced recovery.
/// </summary>
sealed class CoordinatorStateMachine : IStateMachine
{
    /// <summary>An upper bound on the number of decisions that a replica can be missing after a forced recovery: ten per second for a day.</summary>
    const ulong MaxLostViews = 1 << 20;

    readonly SortedDictionary<ulong, MemberRecord> _records = [];
    readonly SortedDictionary<string, ICoordinatorPart> _parts = new(StringComparer.Ordinal);
    readonly Action<CommittedView>? _published;
    readonly uint _supportedCapability;
    FormedCluster? _formed;
    DecisionBasis? _basis;
    ulong[] _voters = [];

    /// <summary>Creates an empty state machine.</summary>
    /// <param name="parts">The parts, each with a unique name.</param>
    /// <param name="published">Receives each new view when it is applied. It must only post a message.</param>
    /// <param name="understands">The capability level of this build. A log that exceeds this level is not applied.</param>
    public CoordinatorStateMachine(
        IEnumerable<ICoordinatorPart>? parts = null, Action<CommittedView>? published = null, uint understands = Capabilities.Current)
    {
        _supportedCapability = understands;
        foreach (var part in parts ?? []) _parts.Add(part.Name, part);
        _published = published;
    }

    public ulong AppliedIndex { get; private set; }

    /// <summary>Gets the state for readers. Every change creates a new object, which must not be modified.</summary>
    public CommittedView View { get; private set; } = new();

    /// <summary>Gets the recent decisions for readers (see <see cref="DecisionHistory"/>). The messages must not be modified.</summary>
    public ImmutableArray<Decision> Decisions { get; private set; } = [];

    /// <summary>Gets the initial cluster configuration agreed on during formation, or null before the first command.</summary>
    public FormedCluster? Formed => _formed;

    public object? Apply(Entry entry)
    {
        Invariant.Check(entry.Index == AppliedIndex + 1, $"entries are applied in order: {entry.Index} after {AppliedIndex}");
        AppliedIndex = entry.Index;
        return entry.Kind == EntryKind.Command ? Apply(CoordinatorCommand.Parser.ParseFrom(entry.Payload)) : null;
    }

    CoordinatorResult Apply(CoordinatorCommand command)
    {
        _basis = command.Basis;
        if (command.DecisionCase == CoordinatorCommand.DecisionOneofCase.Form) return Form(command.Form);
        if (_formed is null) return Refuse(ErrorCode.Conflict, "the cluster is not formed yet");
        if (!string.Equals(command.ClusterId, View.ClusterId, StringComparison.Ordinal))
        {
            return Refuse(ErrorCode.Conflict, $"the command is for cluster '{command.ClusterId}', this is cluster '{View.ClusterId}'",
                new ClusterMismatch(View.ClusterId, command.ClusterId));
        }

        return command.DecisionCase switch
        {
            CoordinatorCommand.DecisionOneofCase.Join => Join(command.Join),
            CoordinatorCommand.DecisionOneofCase.Admit => Admit(command.Admit),
            CoordinatorCommand.DecisionOneofCase.Leave => Leave(command.Leave),
            CoordinatorCommand.DecisionOneofCase.Remove => Remove(command.Remove),
            CoordinatorCommand.DecisionOneofCase.Update => Update(command.Update),
            CoordinatorCommand.DecisionOneofCase.Part => ApplyPart(command.Part),
            CoordinatorCommand.DecisionOneofCase.Forget => Forget(command.Forget),
            CoordinatorCommand.DecisionOneofCase.Voters => ChangeVoters(command.Voters),
            CoordinatorCommand.DecisionOneofCase.Renew => Renew(),
            _ => Refuse(ErrorCode.InvalidArgument, "the command holds no decision that this version knows"),
        };
    }

    CoordinatorResult Form(FormedCluster cluster)
    {
        if (_formed is not null)
        {
            // Every leader proposes this command until it sees it applied, so a duplicate has no effect.
            return string.Equals(_formed.ClusterId, cluster.ClusterId, StringComparison.Ordinal)
                ? new CoordinatorResult(ErrorCode.None, "", View.View, false)
                : Refuse(ErrorCode.Conflict, $"formed as cluster '{_formed.ClusterId}', asked to form '{cluster.ClusterId}'",
                    new ClusterMismatch(_formed.ClusterId, cluster.ClusterId));
        }

        _formed = cluster;
        _voters = [.. cluster.CoordinatorVoters];
        foreach (var node in cluster.Members) Set(node, MemberState.Joining, "first member");
        foreach (var part in _parts.Values) part.Formed(cluster);
        return Commit();
    }

    CoordinatorResult Join(JoinDecision join)
    {
        var node = join.Node;
        if (!MemberRules.IsWellFormed(node))
            return Refuse(ErrorCode.InvalidArgument, $"a join names uid and address (host:port), in at most {MemberRules.MaxNodeBytes} bytes");

        var known = _records.GetValueOrDefault(node.Uid);
        if (known is not null && known.State != MemberState.Removed)
            return Update(node); // The node is already a member. At most, it has restarted with a newer incarnation.
        if (MemberRules.RefuseRejoin(known, node) is { } ended)
            return Refuse(
                ErrorCode.Conflict,
                ended,
                new IllegalTransitionRefused(new NodeUid(node.Uid), MemberState.Removed, MemberState.Joining, "incarnation is not newer"));

        if (Capabilities.Refusal(node, View.Capability) is { } tooOld) return Refuse(ErrorCode.Conflict, tooOld);
        if (MemberRules.FindConflict(_records.Values, node, join.Replaces) is { } conflict)
            return Refuse(ErrorCode.Conflict, conflict.Reason, conflict);

        foreach (var uid in join.Replaces)
        {
            if (_records.TryGetValue(uid, out var old) && old.State != MemberState.Removed
                && (string.Equals(old.Node.Address, node.Address, StringComparison.Ordinal)
                    || string.Equals(old.Node.Name, node.Name, StringComparison.Ordinal)))
            {
                var reason = $"replaced: node {new NodeUid(node.Uid)} came with an empty data directory as {node.Name} at {node.Address}";
                Set(old.Node, MemberState.Removed, reason);
            }
        }

        Set(node, MemberState.Joining, known is null ? "asked to join" : "rejoins after its removal");
        return Commit();
    }

    CoordinatorResult Admit(AdmitDecision admit)
    {
        var changed = false;
        CoordinatorResult? refused = null;
        foreach (var uid in admit.Uids)
        {
            if (!_records.TryGetValue(uid, out var record)) refused = Unknown(uid);
            else if (record.State == MemberState.Removed) refused = NotAMember(record);
            else if (record.State == MemberState.Joining)
            {
                Set(record.Node, MemberState.Up, "admitted: the coordinator's leader hears it");
                changed = true;
            }
        }

        return changed ? Commit() : refused ?? Unchanged();
    }

    CoordinatorResult Leave(LeaveDecision leave)
    {
        if (!_records.TryGetValue(leave.Uid, out var record)) return Unknown(leave.Uid);
        if (leave.Stay) return leave.ForStop && record.LeaveIsOrdered ? Unchanged() : Stay(record);

        // An operator's command also takes over a leave that a stop began, so that the next start no longer cancels it.
        var isOrdered = !leave.ForStop && ReplayRules.RecordsOrderedLeaves(View.Capability);
        if (record.State == MemberState.Removed || (record.State == MemberState.Leaving && (record.LeaveIsOrdered || !isOrdered))) return Unchanged();

        if (record.State == MemberState.Up && !_records.Values.Any(r => r.State == MemberState.Up && r != record))
        {
            return Refuse(
                ErrorCode.Conflict,
                $"{record.Node.Name} is the last member that stays: with it would go what the cluster knows. It can be stopped, but not leave",
                new IllegalTransitionRefused(new NodeUid(leave.Uid), MemberState.Up, MemberState.Leaving, "nobody else stays"));
        }

        // A node that is still Joining has nothing to transfer, so it is removed immediately.
        var target = record.State == MemberState.Joining ? MemberState.Removed : MemberState.Leaving;
        Set(record.Node, target, "asked to leave", left: target == MemberState.Removed, isOrdered);
        return Commit();
    }

    CoordinatorResult Stay(MemberRecord record)
    {
        if (record.State == MemberState.Removed)
        {
            return Refuse(ErrorCode.Conflict, $"node {record.Node.Name} has left already; it joins again when it is started",
                new IllegalTransitionRefused(new NodeUid(record.Node.Uid), MemberState.Removed, MemberState.Up, "a removed node joins again first"));
        }

        if (record.State != MemberState.Leaving) return Unchanged();
        Set(record.Node, MemberState.Up, "stays after all");
        return Commit();
    }

    CoordinatorResult Remove(RemoveDecision remove)
    {
        if (!_records.TryGetValue(remove.Uid, out var record)) return Unknown(remove.Uid);
        if (record.State == MemberState.Removed || (remove.Left && record.State != MemberState.Leaving)) return Unchanged();
        if (record.Node.Incarnation != remove.Incarnation)
        {
            return Refuse(
                ErrorCode.Conflict,
                $"node {record.Node.Name} is back with incarnation {record.Node.Incarnation}; incarnation {remove.Incarnation} was to be removed",
                new IllegalTransitionRefused(new NodeUid(remove.Uid), record.State, MemberState.Removed, "another incarnation"));
        }

        Set(record.Node, MemberState.Removed, remove.Reason, remove.Left);
        return Commit();
    }

    CoordinatorResult Update(NodeInfo node)
    {
        if (!_records.TryGetValue(node.Uid, out var record)) return Unknown(node.Uid);
        if (record.State == MemberState.Removed) return NotAMember(record);
        if (node.Incarnation <= record.Node.Incarnation) return Unchanged();
        if (Capabilities.Refusal(node, View.Capability) is { } tooOld) return Refuse(ErrorCode.Conflict, tooOld);
        if (MemberRules.FindNamesake(_records.Values, node) is { } conflict) return Refuse(ErrorCode.Conflict, conflict.Reason, conflict);
        Set(node, record.State, $"restarted: incarnation {node.Incarnation}", isOrdered: record.LeaveIsOrdered);
        return Commit();
    }

    /// <summary>Drops the records of removed members whose removal no longer needs to be reported.</summary>
    CoordinatorResult Forget(ForgetDecision forget) =>
        _records.Values.Any(r => r.State == MemberState.Removed && r.View <= forget.UpToView)
            ? Commit(Math.Min(forget.UpToView, View.View))
            : Unchanged();

    CoordinatorResult ChangeVoters(VotersDecision decision)
    {
        var uids = decision.Uids.Distinct().Order().ToArray();
        if (uids.Length is 0 or > CoordinatorPolicy.MaxVoters)
            return Refuse(ErrorCode.InvalidArgument, $"{uids.Length} voters; allowed are 1 to {CoordinatorPolicy.MaxVoters}");
        foreach (var uid in uids)
        {
            if (!_records.TryGetValue(uid, out var record) || record.State == MemberState.Removed) return Unknown(uid);
        }

        if (_voters.Order().SequenceEqual(uids)) return Unchanged();
        _voters = uids;
        return Commit();
    }

    /// <summary>
    /// Skips ahead after a forced recovery. Other members may know decisions that were lost, so their numbers are never reused, and those members
    /// receive the full state again.
    /// </summary>
    CoordinatorResult Renew()
    {
        foreach (var part in _parts.Values) part.Renewed(MaxLostViews);
        return Commit(View.View + MaxLostViews);
    }

    CoordinatorResult ApplyPart(CoordinatorPartCommand command)
    {
        if (!_parts.TryGetValue(command.Part, out var part))
            return Refuse(ErrorCode.InvalidArgument, $"no part '{command.Part}' is registered with the coordinator");
        var result = part.Apply(command.Payload, View);
        return (result.Changed ? Commit() : Unchanged()) with { Reply = result.Reply };
    }

    void Set(NodeInfo node, MemberState state, string reason, bool left = false, bool isOrdered = false)
    {
        var from = _records.TryGetValue(node.Uid, out var record) ? record.State : MemberState.Unspecified;
        Invariant.Check(
            from == state || MemberRules.IsLegal(from, state),
            $"a decision made an illegal transition: {from} to {state} of {node.Name}");
        _records[node.Uid] = new MemberRecord
        {
            Node = node,
            State = state,
            View = View.View + 1,
            Reason = reason,
            Left = left,
            LeaveIsOrdered = isOrdered && state == MemberState.Leaving,
        };
        Remember(node, from, state, View.View + 1, reason, refused: false);
    }

    void Remember(NodeInfo node, MemberState from, MemberState to, ulong view, string reason, bool refused) =>
        Decisions = DecisionHistory.Add(Decisions, new Decision
        {
            Subject = node.Uid,
            Incarnation = node.Incarnation,
            Name = node.Name,
            Address = node.Address,
            From = from,
            To = to,
            View = view,
            Reason = reason,
            Refused = refused,
            Basis = _basis,
        });

    /// <summary>Publishes the next view.</summary>
    /// <param name="prunedView">
    /// Removed records up to this view are dropped. If this view is in the future, the view number jumps to it. A member with a lower view is then
    /// older than the pruned view and receives the full view, whatever it has stored for the numbers in between.
    /// </param>
    CoordinatorResult Commit(ulong prunedView = 0)
    {
        prunedView = Math.Max(prunedView, Math.Max(View.PrunedView, CommittedViews.ViewToPrune(_records.Values)));
        if (prunedView > View.PrunedView) CommittedViews.Prune(_records, prunedView);
        Publish(Math.Max(View.View + 1, prunedView), prunedView);
        return new CoordinatorResult(ErrorCode.None, "", View.View, true);
    }

    void Publish(ulong number, ulong prunedView)
    {
        PartitionMap? partitions = null;
        AccessList? access = null;
        ApplicationBuilds? applications = null;
        foreach (var part in _parts.Values)
        {
            partitions ??= part.Partitions;
            access ??= part.Access;
            applications ??= part.Applications;
        }

        var view = new CommittedView
        {
            ClusterId = _formed?.ClusterId ?? "",
            View = number,
            Partitions = partitions,
            PartitionsView = IsSame(partitions, View.Partitions) ? View.PartitionsView : number,
            Access = access,
            AccessView = IsSame(access, View.Access) ? View.AccessView : number,
            Applications = applications,
            ApplicationsView = IsSame(applications, View.Applications) ? View.ApplicationsView : number,
            Archive = _parts.Values.Select(part => part.Archive).FirstOrDefault(archive => archive is not null),
            PrunedView = prunedView,
            Capability = Capabilities.Of(_records.Values, View.Capability),
            Removal = RemovalPolicies.Agreed(_records.Values, View.Removal),
        };
        view.IsClosed = AccessModes.IsClosed(_records.Values, view.Capability, View.IsClosed);
        if (view.Capability > _supportedCapability) throw new InvalidDataException(TooNew(view.Capability));
        view.Members.Add(_records.Values);
        view.CoordinatorVoters.Add(_voters);
        View = view;
        _published?.Invoke(view);
    }

    static bool IsSame(IMessage? now, IMessage? before) => ReferenceEquals(now, before) || Equals(now, before);

    /// <summary>
    /// Returns the error for a capability level that is too high. Later entries may hold commands that other replicas apply but this build would
    /// reject, so it stops before them.
    /// </summary>
    string TooNew(uint level) =>
        $"the cluster has capability level {level}, this build understands {_supportedCapability}: start a newer version on this data directory";

    CoordinatorResult Unchanged() => new(ErrorCode.None, "", View.View, false);

    CoordinatorResult Unknown(ulong uid) => Refuse(ErrorCode.NotAMember, $"node {new NodeUid(uid)} is not a member");

    CoordinatorResult NotAMember(MemberRecord removed) => Refuse(
        ErrorCode.NotAMember, $"node {removed.Node.Name} was removed ({removed.Reason}); it has to join again with a newer incarnation",
        new IllegalTransitionRefused(new NodeUid(removed.Node.Uid), MemberState.Removed, MemberState.Up, "a removed node joins again first"));

    CoordinatorResult Refuse(ErrorCode error, string message, MembershipEvent? refusal = null)
    {
        if (refusal is IllegalTransitionRefused illegal && _records.TryGetValue(illegal.Uid.Value, out var record))
            Remember(record.Node, illegal.From, illegal.To, View.View, message, refused: true);
        return new CoordinatorResult(error, message, View.View, false, Refusal: refusal);
    }

    public IStateSnapshot Capture()
    {
        var snapshot = new CoordinatorSnapshot { AppliedIndex = AppliedIndex, View = View, Formed = _formed, Decisions = { Decisions } };
        foreach (var part in _parts.Values)
            if (part.Save() is { IsEmpty: false } state) snapshot.Parts.Add(new CoordinatorPartState { Part = part.Name, State = state });
        return new CapturedState(snapshot);
    }

    public Action Prepare(Stream snapshot)
    {
        CoordinatorSnapshot state;
        try
        {
            state = CoordinatorSnapshot.Parser.ParseFrom(snapshot);
        }
        catch (InvalidProtocolBufferException e)
        {
            throw new InvalidDataException("not a snapshot of the coordinator", e);
        }

        foreach (var part in state.Parts)
        {
            if (!_parts.ContainsKey(part.Part))
                throw new InvalidDataException($"the snapshot holds part '{part.Part}', which is not registered here");
        }

        if (state.View.Capability > _supportedCapability) throw new InvalidDataException(TooNew(state.View.Capability));
        return () => Become(state);
    }

    void Become(CoordinatorSnapshot state)
    {
        foreach (var part in _parts.Values)
            part.Restore(state.Parts.FirstOrDefault(p => string.Equals(p.Part, part.Name, StringComparison.Ordinal))?.State ?? ByteString.Empty);
        _records.Clear();
        foreach (var record in state.View.Members) _records[record.Node.Uid] = record;
        _formed = state.Formed;
        Decisions = [.. state.Decisions];
        _voters = [.. state.View.CoordinatorVoters];
        AppliedIndex = state.AppliedIndex;
        View = state.View;
        _published?.Invoke(View);
    }

    sealed class CapturedState(CoordinatorSnapshot state) : IStateSnapshot
    {
        public ulong AppliedIndex => state.AppliedIndex;

        public void WriteTo(Stream output) => state.WriteTo(output);
    }
}
