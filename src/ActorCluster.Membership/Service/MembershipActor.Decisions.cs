using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using Proto;

namespace ActorCluster.Membership;

/// <summary>Handles operator requests: manual removal of a member, and the history of decisions about a node.</summary>
sealed partial class MembershipActor
{
    void OnRemoveRequest(IContext context, RemoveRequest remove)
    {
        if (context.Sender is not { } asker) return;
        if (_coordinator.IsLeader)
            _coordinator.Remove(context, remove, asker, _table, IsInContact(_clock.NowMs));
        else if (LeaderOrVoter() is { } next && !remove.Forwarded)
            _links.Ask(next, new RemoveRequest(remove) { Forwarded = _coordinator.IsVoter(_table) }, asker);
        else
            context.Respond(new RemoveReply
            {
                Failure = Refusal(ErrorCode.NoQuorum, "the coordinator group has no leader at the moment: it needs a majority of its voters"),
            });
    }

    /// <summary>
    /// Handles a history request. The leader is preferred, because only it knows what it is deferring and why. Without a leader, any voter has the
    /// history, and any node has its own member table.
    /// </summary>
    void OnHistoryRequest(IContext context, HistoryRequest history)
    {
        if (context.Sender is not { } asker) return;
        if (!_coordinator.IsLeader && !history.Forwarded && !history.Here && LeaderOrVoter() is { } next)
        {
            _links.Ask(next, new HistoryRequest(history) { Forwarded = _coordinator.IsVoter(_table) }, asker);
            return;
        }

        var reply = _coordinator.History(history.Node, _table);
        reply.ToldBy = _self.Name;
        context.Respond(reply);
    }

    Func<NodeUid, bool> IsInContact(long now) => uid => _gossip.HeardWithin(uid, now, CoordinatorDriver.ContactMs);
}
