using ActorCluster.Protocol.Membership;
using ActorCluster.Raft.Storage;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Membership.Actors;

/// <summary>
/// Persists the last committed view on the node's disk, so that a node that starts alone can show the members and knows their last addresses. The
/// restored view is used only for display and to find the other members. Nothing acts on it until this node hears from a member that has no newer
/// view, or becomes the leader of the coordinator group.
/// </summary>
sealed partial class MembershipActor
{
    const long KeepViewEveryMs = 1000;

    ulong _recalledView;
    bool _isRecalled;
    bool _wasRecalled;
    ulong _keptView;
    bool _keepingView;
    long _nextKeep;

    void RecallView()
    {
        if (_store.ClusterId.Length == 0) return;
        _isRecalled = true;
        if (_store.LastView.IsEmpty) return;
        _table.ApplySnapshot(CommittedView.Parser.ParseFrom(_store.LastView.Span));
        _recalledView = _keptView = _table.View;
    }

    /// <summary>Records that another member has the given view. The restored table counts as current once it has caught up with that view.</summary>
    void OthersHave(ulong view)
    {
        if (view >= _recalledView && _table.View >= view) _isRecalled = false;
    }

    /// <summary>Saves the view in the background, at most once per second and once more when the node stops.</summary>
    void KeepView(IContext context, long now)
    {
        if (_keepingView || _table.View == _keptView || now < _nextKeep) return;
        _nextKeep = now + KeepViewEveryMs;
        _keepingView = true;
        var view = _table.Committed;
        context.ReenterAfter(Task.Run(() => _store.SaveView(view.ToByteArray())), saving =>
        {
            _keepingView = false;

            // The previous view is intact, and only a restart needs the new one, so the next tick can retry.
            _service.LacksSpaceForView = saving.Exception?.GetBaseException() is DiskFullException;
            if (_service.LacksSpaceForView) return;
            _keptView = view.View;
            if (saving.Exception is { } failure) _service.Fail(failure.GetBaseException()); // the disk failed a write
        });
    }
}
