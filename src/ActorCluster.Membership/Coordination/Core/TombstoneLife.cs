using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Decides when the records of removed members (tombstones) expire: after one to two lifetimes on the clock of the coordinator's leader. The proposal
/// is committed like any other decision, so all tables drop the same records. A new leader restarts the timer.
/// </summary>
/// <param name="lifeMs">
/// The minimum time for which a Removed record is kept. The number of records is also bounded (see <see cref="CommittedViews.MaxTombstones"/>).
/// </param>
sealed class TombstoneLife(long lifeMs = TombstoneLife.DefaultMs)
{
    /// <summary>The default lifetime of one day, which gives an operator time to look up the reason for a removal.</summary>
    public const long DefaultMs = 24 * 3600 * 1000;

    ulong _view;
    long _since;

    /// <summary>Restarts the timer. Called when this node gains or loses leadership.</summary>
    public void Reset(long nowMs) => (_view, _since) = (0, nowMs);

    /// <returns>The decision to propose now, or null.</returns>
    public CoordinatorCommand? Decide(long nowMs, CommittedView view)
    {
        if (nowMs - _since < lifeMs) return null;
        var old = _view;
        (_view, _since) = (view.View, nowMs);
        return view.Members.Any(m => m.State == MemberState.Removed && m.View <= old)
            ? new CoordinatorCommand { ClusterId = view.ClusterId, Forget = new ForgetDecision { UpToView = old } }
            : null;
    }
}
