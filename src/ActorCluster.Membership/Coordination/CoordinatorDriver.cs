using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Membership;

/// <summary>
/// Runs this node's part of the coordinator group. It starts the local replica when the node is or becomes a voter. While the node is the leader, it
/// proposes the commands that <see cref="CoordinatorPolicy"/> returns and keeps the group's configuration in line with the committed voters. Only the
/// membership actor uses this class, from its mailbox.
/// </summary>
sealed class CoordinatorDriver(
    MembershipService service,
    StartCoordinatorGroup startGroup,
    Func<Task>? forgetGroup,
    IReadOnlyList<ICoordinatorPart> parts,
    CoordinatorPolicyOptions options,
    TimeProvider time)
{
    /// <summary>The leader counts a member as in contact if it has heard from the member within this time.</summary>
    public const long ContactMs = 2000;

    const long DecideEveryMs = 100;

    static readonly TimeSpan ProposalDeadline = TimeSpan.FromSeconds(5);

    readonly CoordinatorPolicy _policy = new(options);
    readonly SettledVoters _settledVoters = new();
    readonly TombstoneLife _tombstones = new();
    readonly Dictionary<ulong, LeaveProgress> _published = [];
    readonly RefusedJoins _refusedJoins = new();
    IReplicaGroup? _group;
    CoordinatorStateMachine? _machine;
    FormedCluster? _cluster;
    ulong _ledTerm;
    bool _forgetting;
    bool _changingVoters;
    LeaderContact _contact;
    int _proposing;
    long _nextDecision;

    /// <summary>
    /// Returns whether this node has a replica that belongs to the group's current configuration. A replica that is no longer a voter receives no
    /// updates from the group.
    /// </summary>
    public bool IsVoter(MemberTable table) => _group is not null && (table.View == 0 || table.Snapshot.CoordinatorVoters.Contains(table.Self));

    public bool IsLeader => _group?.Status is { Role: RaftRole.Leader, LeaderReady: true };

    public NodeUid Leader => _group?.Status.Leader ?? NodeUid.None;

    /// <summary>Starts the replica after the cluster has formed with this node as a voter.</summary>
    public void Start(IContext context, FormedCluster cluster, bool ranBefore)
    {
        _cluster = cluster;
        Start(context, [.. cluster.CoordinatorVoters.Select(v => new NodeUid(v))], ranBefore);
    }

    /// <summary>
    /// Restarts the replica of a node that already belongs to a cluster. A voter's replica must run before the members are known, because they cannot
    /// be known without a majority of the voters.
    /// </summary>
    public void Resume(IContext context) => Start(context, [], ranBefore: false);

    void Start(IContext context, IReadOnlyList<NodeUid> firstVoters, bool ranBefore)
    {
        if (_group is not null) return;
        var root = context.System.Root;
        var self = context.Self;
        var machine = new CoordinatorStateMachine(parts, view => root.Send(self, new ViewApplied(view)), service.Options.Capability);
        if (startGroup(machine, firstVoters, ranBefore) is not { } group) return;
        _machine = machine;
        _group = group;
        service.Coordinator = group;
    }

    /// <summary>
    /// Follows the committed voter set: starts a replica if this node has become a voter, or drops the replica once the group has committed a
    /// configuration without it. Until then, the replica keeps responding and campaigns if necessary.
    /// </summary>
    void FollowVoters(IContext context, MemberTable table)
    {
        if (table.View == 0 || _forgetting) return;
        var voters = table.Snapshot.CoordinatorVoters;
        if (voters.Contains(table.Self)) Start(context, CoordinatorPolicy.VotersBefore(table.Snapshot), ranBefore: false);
        else if (_group is { Status.IsLeftOut: true } && forgetGroup is not null) Forget(context, forgetGroup);
    }

    void Forget(IContext context, Func<Task> forget)
    {
        _forgetting = true;
        context.ReenterAfter(forget(), task =>
        {
            _forgetting = false;
            if (!task.IsCompletedSuccessfully) return; // The node is stopping or the replica was added back. A later tick checks again.
            _group = null;
            _machine = null;
            service.Coordinator = null;
        });
    }

    /// <summary>On the leader, changes the group's configuration to the committed voter set, then decides whether that set should change.</summary>
    void KeepVoters(IContext context, MemberTable table, Func<NodeUid, bool> inContact)
    {
        // Use the locally applied view. A ready leader has applied every decision of earlier leaders, whereas the table may lag slightly.
        var voters = VotersOf(_machine!.View);
        if (!_changingVoters && voters.Count > 0)
        {
            _changingVoters = true;
            _settledVoters.Asked(voters);
            context.ReenterAfter(_group!.ChangeMembersAsync(voters, []), task =>
            {
                _changingVoters = false;
                _settledVoters.Answered(voters, task.IsCompletedSuccessfully ? task.Result : MembershipChange.NotLeader);
            });
        }

        if (_settledVoters.Next(voters, table.Committed, table.Snapshot, inContact) is { } command)
            Propose(context, command, null);
    }

    static List<NodeUid> VotersOf(CommittedView view) => [.. view.CoordinatorVoters.Select(v => new NodeUid(v))];

    public void Tick(IContext context, long now, MemberTable table, Func<NodeUid, bool> inContact)
    {
        FollowVoters(context, table);
        var term = IsLeader ? _group!.Status.Term : 0;
        if (term != _ledTerm)
        {
            _policy.Reset(now);
            _tombstones.Reset(now);
            _settledVoters.Reset();
        }

        _ledTerm = term;
        if (term == 0 || _proposing > 0 || now < _nextDecision) return;

        _nextDecision = now + DecideEveryMs;
        _contact = CoordinatorPolicy.Contact(table.Committed, table.Snapshot, inContact);
        if (_machine!.Formed is null)
        {
            // The first members are not Up before the next decision, so it follows immediately.
            Propose(context, new CoordinatorCommand { Form = _cluster }, (_, failure) =>
            {
                if (failure is not null) return;
                _nextDecision = 0;
                context.Send(context.Self, Membership.Tick.Instance);
            });
            return;
        }

        var settled = _settledVoters.Are(VotersOf(_machine.View)) && table.Committed.CoordinatorVoters.SequenceEqual(_machine.View.CoordinatorVoters);
        foreach (var command in _policy.Decide(
            now, table.Committed, table.Snapshot, inContact, new CoordinatorGroupState(settled, _group!.Status.IsForced)))
            Propose(context, command, null);
        if (_tombstones.Decide(now, _machine.View) is { } forget) Propose(context, forget, null);
        PublishLeaving(table);
        KeepVoters(context, table, inContact);
    }

    public void Join(
        IContext context,
        NodeInfo node,
        PID asker,
        MemberTable table,
        Func<NodeUid, bool> inContact,
        Func<NodeUid, bool> wasHeard,
        Func<NodeInfo, Gossip> greet)
    {
        var machine = _machine!;
        if (machine.Formed is null)
        {
            context.Send(
                asker,
                new JoinReply { Failure = MembershipActor.Refusal(ErrorCode.NoQuorum, "the cluster is being formed; retry shortly") });
            return;
        }

        // Reject here as well as on apply, so that a node that keeps retrying does not fill the log.
        var command = CoordinatorPolicy.Join(node, table.Committed, table.Snapshot, inContact, _group!.Status.IsForced);
        if ((MemberRules.FindConflict(table.Committed.Members, node, command.Join.Replaces)
            ?? CoordinatorPolicy.FindOriginal(node, table.Snapshot, wasHeard))
            is { } conflict)
        {
            service.Publish(conflict);
            Refuse(conflict.Reason);
            return;
        }

        if ((Capabilities.Refusal(node, table.Committed.Capability) ?? AccessModes.Refusal(node.Access, table.Committed)) is { } unfit)
        {
            Refuse(unfit);
            return;
        }

        var known = machine.View.Members.FirstOrDefault(m => m.Node.Uid == node.Uid);
        if (MemberRules.RefuseRejoin(known, node) is { } ended)
        {
            service.Publish(new IllegalTransitionRefused(new NodeUid(node.Uid), MemberState.Removed, MemberState.Joining, ended));
            Refuse(ended, known!.Node.Incarnation);
            return;
        }

        _refusedJoins.Forget(node.Uid);
        Propose(context, command, (_, failure) =>
        {
            if (failure is not null)
            {
                context.Send(asker, new JoinReply { Failure = failure });
                return;
            }

            table.ApplySnapshot(machine.View); // The decision may not have reached this actor yet.
            var reply = new JoinReply { ClusterId = machine.View.ClusterId, Table = greet(node) };
            if (machine.Formed.Members.Any(m => m.Uid == node.Uid)) reply.Formed = machine.Formed;
            context.Send(asker, reply);
        });

        void Refuse(string problem, ulong removedIncarnation = 0)
        {
            _refusedJoins.Add(node, problem);
            context.Send(
                asker,
                new JoinReply { Failure = MembershipActor.Refusal(ErrorCode.Conflict, problem), RemovedIncarnation = removedIncarnation });
        }
    }

    /// <summary>Handles an operator's request to remove a member.</summary>
    public void Remove(IContext context, RemoveRequest remove, PID asker, MemberTable table, Func<NodeUid, bool> inContact)
    {
        var (command, refusal) = CoordinatorPolicy.RemoveByHand(
            new NodeUid(remove.Uid), remove.Reason, table.Committed, table.Snapshot, inContact, _group!.Status.IsForced);
        if (command is null) context.Send(asker, new RemoveReply { Failure = MembershipActor.Refusal(ErrorCode.Conflict, refusal) });
        else Propose(context, command, (result, failure) => context.Send(asker, new RemoveReply { Failure = failure, View = result?.View ?? 0 }));
    }

    /// <summary>Returns the local replica's history of decisions about a node. On the leader, the reply also says what is being deferred.</summary>
    public HistoryReply History(string node, MemberTable table)
    {
        var reply = new HistoryReply();
        if (_machine is not null) reply.Decisions.Add(DecisionHistory.About(_machine.Decisions, node));
        if (!IsLeader)
        {
            reply.Pending = "the coordinator group has no responsive leader, so no decisions can be committed";
            return reply;
        }

        var held = table.Members.Where(m => Names.Mean(node, m.Uid.Value, m.Name, m.Address))
            .Select(m => _policy.HeldBack.GetValueOrDefault(m.Uid.Value)).OfType<string>();
        reply.Pending = string.Join("; ", held.Append(_refusedJoins.Find(node)).Where(text => text.Length > 0));
        return reply;
    }

    /// <summary>
    /// Handles a leave request and replies once the decision is committed. To learn when the member can shut down, watch its state.
    /// </summary>
    public void Leave(IContext context, LeaveRequest leave, PID asker, MemberTable table)
    {
        var decision = new LeaveDecision { Uid = leave.Uid, Stay = leave.Stay, ForStop = leave.ForStop };
        var command = new CoordinatorCommand { ClusterId = table.ClusterId, Leave = decision };
        Propose(context, command, (result, failure) => context.Send(asker, new LeaveReply { Failure = failure, View = result?.View ?? 0 }));
    }

    /// <summary>Publishes what each leaving member is waiting for, whenever that changes.</summary>
    void PublishLeaving(MemberTable table)
    {
        var leaving = _policy.Leaving;
        foreach (var over in _published.Keys.Except(leaving.Keys).ToArray()) _published.Remove(over);
        foreach (var (uid, progress) in leaving)
        {
            if (_published.TryGetValue(uid, out var known) && known == progress) continue;
            _published[uid] = progress;
            service.Publish(new MemberLeaves(new NodeUid(uid), table.Find(new NodeUid(uid))?.Name ?? "", progress));
        }
    }

    void Propose(IContext context, CoordinatorCommand command, Action<CoordinatorResult?, Failure?>? done)
    {
        command.Basis = new DecisionBasis
        {
            UnixMs = (ulong)time.GetUtcNow().ToUnixTimeMilliseconds(),
            Leader = service.Uid.Value,
            LeaderName = service.Options.Name,
            Contact = (uint)_contact.Heard,
            Standing = (uint)_contact.Standing,
        };
        _proposing++;
        var deadline = new CancellationTokenSource(ProposalDeadline, time);
        context.ReenterAfter(_group!.ReplicateAsync(command.ToByteString(), deadline.Token), task =>
        {
            _proposing--;
            deadline.Dispose();
            if (task.IsFaulted)
            {
                service.Fail(task.Exception);
                return;
            }

            if (task.IsCanceled)
            {
                done?.Invoke(
                    null,
                    new Failure
                    {
                        Outcome = OutcomeKind.Unknown,
                        Code = ErrorCode.DeadlineExceeded,
                        Message = $"no decision within {ProposalDeadline.TotalSeconds} s",
                    });
                return;
            }

            var proposal = task.Result;
            if (proposal.Outcome != ProposalOutcome.Committed)
            {
                var outcome = proposal.Outcome == ProposalOutcome.NotExecuted ? OutcomeKind.NotExecuted : OutcomeKind.Unknown;
                done?.Invoke(null, new Failure { Outcome = outcome, Code = proposal.Error, Message = proposal.Message });
                return;
            }

            var result = (CoordinatorResult)proposal.Value!;
            if (result.Refusal is not null) service.Publish(result.Refusal);
            done?.Invoke(result, result.Ok ? null : MembershipActor.Refusal(result.Error, result.Message));
        });
    }
}
