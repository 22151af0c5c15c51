using ActorCluster.Raft.Storage;
using Google.Protobuf;
using Proto;

namespace ActorCluster.Membership;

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
        _table.ApplySnapshot(_store.StoredView());
        _recalledView = _keptView = _table.View;
    }

    /// <summary>Records that another member has the given view. The restored table counts as current once it has caught up with that view.</summary>
    void OthersHave(ulong view)
    {
        if (_isRecalled && view >= _recalledView && _table.View >= view) Announce();
    }

    /// <summary>Begins to act on the table, which is current, and lets the cluster commit this process's incarnation.</summary>
    void Announce()
    {
        // The table of a stopping node no longer checks its directory.
        if (_table.OldCopy is not null || _stop is not null) return;
        try
        {
            _store.Announce(mayBeginRecord: _table.Committed.Capability >= Capabilities.Oldest);
            _isRecalled = false;
        }
        catch (DiskFullException)
        {
            // An incarnation that is committed without this record would make the directory look old at its next start. The next gossip retries.
            _service.LacksSpaceForView = true;
            _keptView = 0;
        }
    }

    /// <summary>
    /// Keeps this process's incarnation out of gossip. If the leader committed it now, it would replace the record that exposes an old directory.
    /// </summary>
    void WithholdOwnIncarnation()
    {
        foreach (var observations in _unsent.Select(send => send.Message.Observations))
            for (var i = observations.Count - 1; i >= 0; i--)
                if (observations[i].Subject == _self.Uid) observations.RemoveAt(i);
    }

    /// <summary>Stops the node before it acts on the table that has exposed its directory.</summary>
    void RejectOldCopy(OwnIncarnationIsOld old)
    {
        _store.UndoStart();
        _service.Publish(old);
        throw new InvalidOperationException(old.Why);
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
