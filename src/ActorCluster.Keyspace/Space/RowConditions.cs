using System.Globalization;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Space;

/// <summary>Warning conditions about the rows that a node keeps in memory.</summary>
static class RowConditions
{
    /// <summary>
    /// Each row is three objects on the heap, and overwriting rows fragments it. The garbage collector then compacts the heap while all threads are
    /// paused, which takes half a second or more for each million rows, whatever their size.
    /// </summary>
    public const long ManyRows = 2_000_000;

    /// <summary>Creates the condition that a full garbage collection is likely to pause the node for a second or more.</summary>
    public static NodeCondition Many(Func<long> rows) => new("many_rows", isWarning => rows() is var now && now >= ManyRows * (isWarning ? 0.9 : 1)
        ? string.Create(CultureInfo.InvariantCulture, $"it keeps {now} rows in memory, so garbage collections can pause it for seconds; ")
            + "set GrainsOn and KeysOn to disk"
        : null);
}
