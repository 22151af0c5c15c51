using System.Globalization;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;

namespace ActorCluster.Membership;

/// <summary>
/// Finds the replicas that were lost with a removed member, and that no node has replaced yet. A member that has left, or that an operator has
/// removed from a cluster without a spare node, is no longer in the map.
/// </summary>
static class LostReplicas
{
    const int MaxNamed = 8;

    /// <summary>Returns the members with which a partition has lost a replica.</summary>
    public static IEnumerable<NodeUid> Of(Partition partition, MembershipSnapshot members)
    {
        // A replacement counts only when its copy is complete.
        var isCopying = partition.Holders.Count > 0 && !partition.Replicas.All(partition.Holders.Contains);
        var listed = isCopying ? partition.Replicas.Concat(partition.Holders) : partition.Replicas;
        return listed.Where(uid => members.Find(new NodeUid(uid)) is null or { State: MemberState.Removed })
            .Union(partition.Lost).Select(uid => new NodeUid(uid));
    }

    /// <summary>Returns the partitions that have lost a replica.</summary>
    public static List<Partition> Partitions(MembershipSnapshot members) =>
        [.. members.Partitions?.Partitions.Where(partition => Of(partition, members).Any()) ?? []];

    /// <summary>Returns the members with which any partition has lost a replica.</summary>
    public static List<NodeUid> Members(MembershipSnapshot members) =>
        [.. members.Partitions?.Partitions.SelectMany(partition => Of(partition, members)).Distinct().Order() ?? Enumerable.Empty<NodeUid>()];

    /// <summary>Returns the name of a member, or its uid after its record has expired.</summary>
    public static string NameOf(NodeUid uid, MembershipSnapshot members) => members.Find(uid)?.Name ?? uid.ToString();

    /// <summary>Describes the loss, or returns null if there is none.</summary>
    public static string? Describe(MembershipSnapshot members)
    {
        if (Partitions(members) is not [_, ..] partitions) return null;
        var names = Named([.. Members(members).Select(uid => NameOf(uid, members)).Distinct().Order(StringComparer.Ordinal)]);
        var ids = Named([.. partitions.Select(partition => partition.Id).Order().Select(id => id.ToString(CultureInfo.InvariantCulture))]);
        return string.Create(
            CultureInfo.InvariantCulture,
            $"{partitions.Count} of {members.Partitions!.Partitions.Count} partitions have lost a replica on {names}, and are at risk: {ids}");
    }

    static string Named(List<string> names) => string.Join(", ", names.Take(MaxNamed)) + (names.Count > MaxNamed ? ", …" : "");
}
