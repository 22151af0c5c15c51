using ActorCluster.Protocol.Access;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Links.Access;

/// <summary>Limits what a caller sees of the cluster's delayed deliveries and of notifications.</summary>
static class DeliveryVisibility
{
    /// <summary>Returns a summary without the delayed deliveries to other kinds, if the caller is limited to kinds.</summary>
    public static DeliverySummary Filter(this Caller caller, DeliverySummary summary)
    {
        if (caller.Limits?.Kinds is not { Count: > 0 } visible) return summary;
        var filtered = summary.Clone();
        filtered.Delayed.Clear();
        filtered.Delayed.Add(summary.Delayed.Where(group => visible.Contains(group.Kind)));
        return filtered;
    }

    /// <summary>Removes and counts the notifications from kinds that the caller may not read.</summary>
    internal static void Filter(this Caller caller, ObserverBatch batch)
    {
        if (caller.Limits is null) return;
        var visible = batch.Notifications.Where(sent => caller.Refusal(new(AccessRole.Reader, AccessScope.Kinds, sent.Kind)) is null).ToList();
        batch.Denied = (uint)(batch.Notifications.Count - visible.Count);
        batch.Notifications.Clear();
        batch.Notifications.Add(visible);
    }
}
