using Proto.Cluster;
using Proto.Mailbox;

namespace Proto.Remote;

/// <summary>
/// Supplies Proto.Cluster with its member list. Whenever a member leaves, version 1.8 reapplies its list on another thread, possibly using an older
/// one. This class therefore reapplies the current list after every topology change, which has no effect if the list is already correct. It is
/// thread-safe.
/// </summary>
/// <param name="cluster">The cluster whose member list is maintained.</param>
/// <param name="newest">
/// Returns the current members. On a member, the result must always include its own system, because Proto.Cluster shuts down a system that is missing
/// from any list, even an old one.
/// </param>
sealed class EngineMembers(Cluster.Cluster cluster, Func<IReadOnlyCollection<Member>> newest)
{
    readonly Lock _gate = new();

    /// <summary>Starts keeping Proto.Cluster's list in line with the current members. Call this before the first <see cref="Update"/>.</summary>
    public void Start() => cluster.System.EventStream.Subscribe<ClusterTopology>(_ => Update(), Dispatchers.DefaultDispatcher);

    /// <summary>Passes the current members to Proto.Cluster after a membership change.</summary>
    public void Update()
    {
        lock (_gate) cluster.MemberList.UpdateClusterTopology(newest());
    }
}
