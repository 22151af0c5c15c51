using ActorCluster.Membership.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Google.Protobuf;
using Proto;
using Failure = ActorCluster.Protocol.Failure;

namespace ActorCluster.Membership;

/// <summary>Handles joining and leaving a cluster.</summary>
sealed partial class MembershipActor
{
    const long JoinRetryIntervalMs = 500;

    /// <summary>
    /// The maximum number of redirects: from any member to a voter, from there to the leader, and one more if the leader has changed. After that, the
    /// join attempt starts over.
    /// </summary>
    const int MaxJoinHops = 3;

    readonly ClaimedIncarnation _claimed = new();
    string? _joinAddress;
    int _joinHops;
    long _nextAsk;

    /// <summary>Whether this incarnation has been a member.</summary>
    bool _wasMember;

    void Act(IContext context, IReadOnlyList<FormingOutput> outputs)
    {
        var todo = new Queue<FormingOutput>(outputs);
        while (todo.TryDequeue(out var output))
        {
            switch (output)
            {
                case SendForming send:
                    _links.Send(send.Address, send.Message);
                    break;
                case PersistForming persist:
                    _store.SaveForming(persist.State.ToByteArray());
                    foreach (var next in _forming.Persisted(persist.Token, _clock.NowMs)) todo.Enqueue(next);
                    break;
                case ClusterFormed formed:
                    BeFirstMember(context, formed.Cluster);
                    break;
                case ClusterFound found:
                    if (_joinAddress is null) _service.LogClusterFound(found.ClusterId, found.Address);
                    _joinAddress = found.Address;
                    break;
                case FormingRefused refused:
                    _service.LogRefused(refused.Message);
                    break;
            }
        }
    }

    void BeFirstMember(IContext context, FormedCluster cluster)
    {
        _store.SetClusterId(cluster.ClusterId);
        _joinAddress = null;
        Belong(cluster.ClusterId);
        foreach (var member in cluster.Members) _service.Directory.Learn(member);
        _service.Directory.Learn(_self);
        if (cluster.CoordinatorVoters.Contains(_self.Uid)) _coordinator.Start(context, cluster, _forming.CoordinatorRan);
    }

    void Belong(string clusterId)
    {
        _table.BelongTo(clusterId);
        _service.BelongsTo(clusterId);
    }

    // --- Outgoing join requests

    void RequestJoin(IContext context, long now)
    {
        if (_joinAddress is null || now < _nextAsk) return;
        var address = _table.View > 0 ? AnyMember() ?? _joinAddress : _joinAddress; // A former member contacts any member that it knows.
        _nextAsk = now + JoinRetryIntervalMs;
        _joinHops = 0;
        RequestJoin(context, address);
    }

    void RequestJoin(IContext context, string address) =>
        _links.Ask(address, new JoinRequest { Node = _self, ClusterId = _table.ClusterId }, context.Self);

    void OnJoinReply(IContext context, JoinReply reply)
    {
        if (_joinAddress is null) return;
        if (reply.Ask.Length > 0)
        {
            if (++_joinHops <= MaxJoinHops) RequestJoin(context, reply.Ask);
            return;
        }

        if (reply.Failure is { } failure)
        {
            // The node was removed before it learned of its admission. It belongs to no cluster, so gossip cannot report the removal to it.
            if (reply.RemovedIncarnation >= _self.Incarnation)
            {
                RaiseIncarnation(above: reply.RemovedIncarnation);
                _service.LogRemoved(failure.Message, _self.Incarnation);
                return;
            }

            if (_service.JoinProblem != failure.Message) _service.LogJoinRefused(_joinAddress, failure.Message);
            _service.JoinProblem = failure.Message;
            return;
        }

        if (reply.ClusterId.Length == 0 || reply.Table is null) return;
        // A node never switches clusters.
        if (_table.ClusterId.Length > 0 && !string.Equals(reply.ClusterId, _table.ClusterId, StringComparison.Ordinal)) return;
        _joinAddress = null;
        _service.JoinProblem = null;
        if (reply.Formed is { } formed && formed.Members.Any(m => m.Uid == _self.Uid) && _store.ClusterId.Length == 0)
            Act(context, _forming.Adopt(formed));
        _store.SetClusterId(reply.ClusterId);
        _forming.Joined(reply.ClusterId);
        Belong(reply.ClusterId);
        Queue(_gossip.Receive(reply.Table, _clock.NowMs));
    }

    /// <summary>
    /// Rejoins if the cluster removed this node while it was running. The old incarnation is fenced, so the node takes a new one and requests to join
    /// again (guarantee G8). A node that was removed because it was leaving does not rejoin.
    /// </summary>
    void RejoinIfRemoved()
    {
        if (_stop is not null || _table.View == 0 || _service.Left.IsCompleted) return;
        var record = _table.Find(_table.Self);
        if (record is { State: not MemberState.Removed })
        {
            _wasMember = true;
            return;
        }

        if (record is { HasLeft: true } && record.Incarnation == _self.Incarnation && !_service.StopLeave.IsInherited)
        {
            _service.HasLeft(record.Evidence);
            return;
        }

        // A node that learns of its removal very late may find that its record has been dropped. It is still fenced.
        if (record is null ? !_wasMember : record.Incarnation < _self.Incarnation)
        {
            _joinAddress ??= AnyMember(); // This incarnation is not fenced; it only needs to send a join request.
            return;
        }

        _wasMember = false;
        var (reason, removed) = (record?.Evidence ?? "the reason is no longer recorded", record?.Incarnation ?? _self.Incarnation);
        RaiseIncarnation(above: 0);
        _service.LogRemoved(reason, _self.Incarnation);
        _service.Publish(new RejoiningAfterRemoval(reason, removed, _self.Incarnation));
        _joinAddress = AnyMember();
    }

    void RaiseIncarnation(ulong above)
    {
        _self = _self.Clone();
        _self.Incarnation = _store.RaiseIncarnation(above);
        _service.Incarnation = _self.Incarnation;
        SpeakOfSelf();
    }

    /// <summary>
    /// Returns the address of a random active member. If none is known to be reachable, as after a long network partition, chooses among all members
    /// that are not Removed.
    /// </summary>
    string? AnyMember()
    {
        var others = _table.Members.Where(m => m.Uid != _table.Self && m.IsActive).ToArray();
        if (others.Length == 0) others = [.. _table.Members.Where(m => m.Uid != _table.Self && m.State != MemberState.Removed)];
        return others.Length == 0 ? null : others[_random.Next(others.Length)].Address;
    }

    // --- Incoming requests

    void OnJoinRequest(IContext context, JoinRequest join)
    {
        // Admitting a newer incarnation with this node's uid would terminate the running one.
        if (context.Sender is not { } asker || (join.Node.Uid == _self.Uid && !join.Node.Equals(_self))) return;
        if (_table.ClusterId.Length == 0)
        {
            context.Respond(new JoinReply { Failure = Refusal(ErrorCode.NotAMember, $"{_self.Name} is not a member of any cluster") });
        }
        else if (join.ClusterId.Length > 0 && !string.Equals(join.ClusterId, _table.ClusterId, StringComparison.Ordinal))
        {
            var mismatch = new ClusterMismatch(_table.ClusterId, join.ClusterId);
            _service.Publish(mismatch);
            context.Respond(new JoinReply
            {
                Failure = Refusal(ErrorCode.Conflict, $"{join.Node.Name} belongs to cluster '{join.ClusterId}', this is cluster '{_table.ClusterId}'")
            });
        }
        else if (_coordinator.IsLeader)
        {
            var now = _clock.NowMs;
            _coordinator.Join(
                context,
                join.Node,
                asker,
                _table,
                IsInContact(now),
                uid => _gossip.AnyHeardWithin(uid, now, CoordinatorDriver.ContactMs),
                _gossip.Greet);
        }
        else if (LeaderOrVoter() is { } next)
        {
            context.Respond(new JoinReply { Ask = next });
        }
        else
        {
            context.Respond(new JoinReply
            {
                Failure = Refusal(ErrorCode.NoQuorum, "the coordinator group has no leader at the moment: it needs a majority of its voters"),
            });
        }
    }

    void OnLeaveRequest(IContext context, LeaveRequest leave)
    {
        if (context.Sender is not { } asker) return;
        if (_coordinator.IsLeader)
        {
            _coordinator.Leave(context, leave, asker, _table);
        }
        else if (LeaderOrVoter() is { } next && !leave.Forwarded)
        {
            _links.Ask(next, new LeaveRequest(leave) { Forwarded = _coordinator.IsVoter(_table) }, asker);
        }
        else
        {
            context.Respond(new LeaveReply
            {
                Failure = Refusal(ErrorCode.NoQuorum, "the coordinator group has no leader at the moment: it needs a majority of its voters"),
            });
        }
    }

    /// <summary>
    /// On a voter, returns the address of the coordinator's leader, if known. On other nodes, returns that of a random reachable voter.
    /// </summary>
    string? LeaderOrVoter()
    {
        if (_coordinator.IsVoter(_table))
            return _coordinator.Leader is { IsNone: false } leader && leader != _table.Self ? _service.Directory.AddressOf(leader) : null;
        var voters = _table.Snapshot.CoordinatorVoters.Where(v =>
            v != _table.Self && _table.Find(v) is { State: not (MemberState.Unreachable or MemberState.Removed) })
            .ToArray();
        return voters.Length == 0 ? null : _service.Directory.AddressOf(voters[_random.Next(voters.Length)]);
    }

    internal static Failure Refusal(ErrorCode code, string message) => new() { Outcome = OutcomeKind.NotExecuted, Code = code, Message = message };
}
