using System.Globalization;
using ActorCluster.Keyspace.Actors;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>Warning conditions about a node's partitions, for <see cref="NodeWarnings"/>. Each clears 5% below its threshold.</summary>
static class PartitionConditions
{
    const long MiB = 1024 * 1024;

    /// <summary>Creates the condition that a partition has reached its size limit (<see cref="KeyspaceOptions.MaxPartitionBytes"/>).</summary>
    /// <param name="sizes">Returns the partition ID and size in bytes of each of this node's replicas.</param>
    /// <param name="limit">The size limit of each partition, in bytes.</param>
    public static NodeCondition Full(Func<IEnumerable<(uint Partition, long Bytes)>> sizes, long limit) => new("partition_full", isWarning =>
    {
        var full = sizes().Where(s => IsFull(s.Bytes, limit, isWarning)).ToArray();
        if (full.Length == 0) return null;
        var others = full.Length == 1 ? "" : $"; {full.Length - 1} more partition(s) are also near or at the limit";
        var (partition, bytes) = full[0];
        return Text($"partition {partition} holds {bytes / MiB} MiB of at most {limit / MiB} MiB; above the limit it accepts only deletions{others}");
    });

    /// <summary>Creates the condition that the node's partitions together have exhausted its memory budget for state.</summary>
    public static NodeCondition MemoryFull(MemoryShare state) => new("memory_full", isWarning =>
    {
        var (used, limit) = (state.Used, state.Limit);
        if (!IsFull(used, limit, isWarning)) return null;
        return Text(
            $"the node's partitions hold {used / MiB} MiB and its memory allows {limit / MiB} MiB; above the limit it accepts only deletions")
            + ", unless GrainsOn and KeysOn are set to disk";
    });

    /// <summary>Creates the condition that the stored state has reached 80% of a limit, while there is still time to add capacity.</summary>
    internal static NodeCondition NearlyFull(Func<IEnumerable<(uint Partition, long Bytes)>> sizes, long limit, MemoryShare state) =>
        new("nearly_full", isWarning =>
        {
            bool IsNear(long bytes, long max) => bytes < max && bytes >= max * (isWarning ? 0.75 : 0.8);
            if (IsNear(state.Used, state.Limit))
                return Text($"the node's partitions use {state.Used * 100 / state.Limit}% of their {state.Limit / MiB} MiB of memory");
            return sizes().Where(size => IsNear(size.Bytes, limit))
                .Select(size => Text($"partition {size.Partition} uses {size.Bytes * 100 / limit}% of its {limit / MiB} MiB"))
                .FirstOrDefault();
        });

    /// <summary>Creates the condition that the data is what an abandoned restore has left.</summary>
    internal static NodeCondition RestoreAbandoned(KeyspaceState state) => new("restore_abandoned", _ =>
        state.Replicas.Any(replica => replica.IsRestoreAbandoned)
            ? "a restore was abandoned, so the data is incomplete; run 'actorctl backup restore --replace', "
                + "or repair the data and run 'actorctl backup accept'"
            : null);

    /// <summary>Creates the condition that a cluster with disks has a group whose majority depends on members without one.</summary>
    internal static NodeCondition DisklessMajority(KeyspaceState state) => new("diskless_majority", _ =>
    {
        var members = state.Members.Members.Values.Where(member => member.State != MemberState.Removed).ToList();
        var diskless = members.Where(member => member.Node.IsDiskless).ToDictionary(member => member.Uid, member => member.Name);
        if (diskless.Count == 0 || diskless.Count == members.Count) return null;

        var partitions = state.Map?.Partitions.Count(partition => DependsOnDiskless(partition.Replicas)) ?? 0;
        var coordinator = DependsOnDiskless(state.Members.CoordinatorVoters) ? " and the coordinator" : "";
        if (partitions == 0 && coordinator.Length == 0) return null;
        var names = string.Join(", ", diskless.Values.Order(StringComparer.Ordinal));
        return Text($"{partitions} partition(s){coordinator} lose their majority if the nodes without a disk restart together: {names}");

        bool DependsOnDiskless(IReadOnlyList<NodeUid> voters) =>
            voters.Count(voter => !diskless.ContainsKey(voter)) < QuorumMath.Majority(voters.Count);
    });

    static bool IsFull(long bytes, long limit, bool isWarning) => bytes >= (isWarning ? limit / 20 * 19 : limit);

    static string Text(FormattableString text) => text.ToString(CultureInfo.InvariantCulture);
}
