using System.Globalization;
using ActorCluster.Protocol;

namespace ActorCluster.Keyspace.Space;

/// <summary>
/// Stops loading a snapshot shortly before the process would run out of memory. A node that is merely above its share for state still starts, so
/// that an operator can delete data.
/// </summary>
static class LoadLimit
{
    const long MiB = 1024 * 1024;

    /// <summary>The share for state is two fifths of the memory, so this is nine tenths of it.</summary>
    const double Shares = 2.25;

    /// <param name="partition">The partition that is being loaded.</param>
    /// <param name="bytes">The memory that the node's state uses, with what has been loaded so far.</param>
    /// <param name="memory">The node's memory budget.</param>
    /// <exception cref="InsufficientMemoryException">The state does not fit.</exception>
    public static void Check(uint partition, long bytes, MemoryBudget memory)
    {
        if (bytes > memory.State.Limit * Shares) throw Exceeded(partition, memory, cause: null);
    }

    public static InsufficientMemoryException Exceeded(uint partition, MemoryBudget memory, Exception? cause) => new(
        string.Create(CultureInfo.InvariantCulture, $"The node's data does not fit in its {memory.Available / MiB} MiB of memory, ")
            + string.Create(CultureInfo.InvariantCulture, $"so partition {partition} cannot be loaded. No data was lost. ")
            + "Set GrainsOn, KeysOn and TablesOn to disk, which needs ActorCluster.RocksDb, or give the node more memory, and start it again.",
        cause);
}
