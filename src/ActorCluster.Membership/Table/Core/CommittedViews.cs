using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>Derives deltas, hashes and the tombstone limit from a committed view.</summary>
static class CommittedViews
{
    /// <summary>
    /// The maximum number of Removed records kept. The oldest are dropped first. The view records which ones have been dropped, whether by count or
    /// by age (<c>pruned_view</c>), so equal view numbers mean equal content on every node.
    /// </summary>
    public const int MaxTombstones = 256;

    /// <summary>Returns everything that changed in the views after <paramref name="fromView"/>.</summary>
    public static ViewDelta DeltaSince(CommittedView view, ulong fromView)
    {
        // A record that has since been dropped cannot be listed as changed, so in that case the delta must be the full view.
        var full = fromView < view.PrunedView;
        if (full) fromView = 0;
        var delta = new ViewDelta
        {
            ClusterId = view.ClusterId,
            FromView = Math.Min(fromView, view.View),
            ToView = view.View,
            PrunedView = view.PrunedView,
            Full = full,
            Capability = view.Capability,
            Removal = view.Removal,
            Archive = view.Archive,
            IsClosed = view.IsClosed,
        };
        foreach (var record in view.Members)
            if (record.View > fromView) delta.Members.Add(record);
        if (view.Partitions is not null && view.PartitionsView > fromView)
        {
            delta.Partitions = view.Partitions;
            delta.PartitionsView = view.PartitionsView;
        }

        if (view.AccessView > fromView)
        {
            delta.Access = view.Access;
            delta.AccessView = view.AccessView;
        }

        if (view.ApplicationsView > fromView)
        {
            delta.Applications = view.Applications;
            delta.ApplicationsView = view.ApplicationsView;
        }

        delta.CoordinatorVoters.Add(view.CoordinatorVoters);
        return delta;
    }

    /// <summary>Computes the hash of a view's content. Equal views have equal hashes on every node.</summary>
    public static ulong Hash(CommittedView view)
    {
        if (view.View == 0) return 0;
        var head = view.Clone();
        head.Members.Clear();
        ulong records = 0;
        foreach (var record in view.Members) records ^= HashOf(record);
        return HashOfHead(head) ^ records;
    }

    /// <summary>
    /// Computes the hash of everything except the records. The view's hash is the XOR of this hash and all record hashes, so it is cheap to update
    /// when one record changes.
    /// </summary>
    internal static ulong HashOfHead(CommittedView withoutMembers) => WireBytes.Chain(withoutMembers.View, withoutMembers);

    internal static ulong HashOf(MemberRecord record) => WireBytes.Chain(record.Node.Uid, record);

    /// <summary>Drops the Removed records that last changed in <paramref name="prunedView"/> or earlier.</summary>
    public static void Prune(SortedDictionary<ulong, MemberRecord> records, ulong prunedView)
    {
        foreach (var old in records.Values.Where(r => r.State == MemberState.Removed && r.View <= prunedView).ToArray()) records.Remove(old.Node.Uid);
    }

    /// <summary>
    /// Returns the view up to which Removed records must be dropped so that at most <see cref="MaxTombstones"/> remain, or 0 if none must be dropped.
    /// </summary>
    public static ulong ViewToPrune(IEnumerable<MemberRecord> records)
    {
        var removed = records.Where(r => r.State == MemberState.Removed).Select(r => r.View).Order().ToArray();
        return removed.Length <= MaxTombstones ? 0 : removed[removed.Length - MaxTombstones - 1];
    }
}
