namespace ActorCluster.Protocol;

/// <summary>
/// Divides a node's memory into shares by purpose. The remainder is left for the copies that are made while a request is processed, for snapshots and
/// for garbage. This class is thread-safe.
/// </summary>
sealed class MemoryBudget
{
    const long MiB = 1024 * 1024;

    /// <summary>The memory that an empty node uses for the runtime and connection buffers.</summary>
    const long Base = 96 * MiB;

    /// <summary>The minimum size of a share, so that it can hold a few values of the maximum size.</summary>
    const long LeastShare = 4 * Limits.MaxValueBytes;

    /// <param name="available">The available memory, in bytes.</param>
    public MemoryBudget(long available)
    {
        Available = available;
        var shared = Math.Max(available - Base, available / 4);
        Bodies = new("bodies of HTTP requests in flight", Math.Max(shared / 32, LeastShare));
        Questions = new("values of in-flight requests from nodes and clients", Math.Max(shared / 32, LeastShare));
        Parsed = new("parsed requests and responses to writes", 3 * Bodies.Limit);
        Responses = new("responses in flight", Math.Max(shared * 3 / 32, 2 * LeastShare));
        Reads = new("reads of several partitions", Math.Max(shared / 16, LeastShare));
        Logs = new("log entries", Math.Max(shared / 8, LeastShare));
        Cache = Math.Max(shared / 8, LeastShare);
        Activations = Math.Max(shared / 4, LeastShare);
        Backlogs = Math.Max(shared / 8, LeastShare);
        Streams = Math.Max(shared / 16, LeastShare);
        State = new("the stored state of its partitions", Math.Max(shared * 2 / 5, LeastShare))
        {
            Remedy = "set GrainsOn and KeysOn to disk, add memory or nodes, or delete data",
        };
    }

    /// <summary>Creates the budget of this process, which respects its container and heap limits.</summary>
    /// <param name="divisor">Divides the available memory. For example, 2 uses half of it.</param>
    public static MemoryBudget OfProcess(int divisor = 1) => new(GC.GetGCMemoryInfo().TotalAvailableMemoryBytes / divisor);

    public long Available { get; }

    /// <summary>Gets the share for HTTP request bodies, which count from before they are read until the response is sent.</summary>
    public MemoryShare Bodies { get; }

    /// <summary>
    /// Gets the share for the values in requests from other nodes and clients. It is separate from <see cref="Bodies"/>, because nodes that are full
    /// of requests for each other could otherwise serve none of them.
    /// </summary>
    public MemoryShare Questions { get; }

    /// <summary>
    /// The objects that are parsed from request bodies, and the responses to writes. They are separate from <see cref="Responses"/>, so that
    /// slow readers cannot block writes.
    /// </summary>
    public MemoryShare Parsed { get; }

    /// <summary>Responses, from when they are built until the client has read them.</summary>
    public MemoryShare Responses { get; }

    /// <summary>Replies that are collected from several partitions. A read reserves an estimate beforehand, and waits until that fits.</summary>
    public MemoryShare Reads { get; }

    /// <summary>Gets the share for the log entries that replicas retain. Its usage is measured rather than reserved.</summary>
    public MemoryShare Logs { get; }

    /// <summary>Gets the share for the state of all partitions. Its usage is measured rather than reserved.</summary>
    public MemoryShare State { get; }

    /// <summary>Gets the size of the read cache for on-disk state. A full cache never causes a rejection.</summary>
    public long Cache { get; }

    /// <summary>Gets the size of the active grains at which the least recently used ones are deactivated.</summary>
    public long Activations { get; }

    /// <summary>Gets the size of the undelivered messages for one kind, in all partitions of the node.</summary>
    public long Backlogs { get; }

    /// <summary>Gets the size of the open streams of grains, and separately of the queued notifications for observers.</summary>
    public long Streams { get; }

    /// <summary>
    /// Gets the maximum number of bytes that are queued on one link. These are mostly log entries, and requests whose callers may have stopped
    /// waiting.
    /// </summary>
    public long WaitingOnLink => Math.Min(64 * MiB, Logs.Limit);

    /// <summary>Gets the maximum number of bytes in one log write. It is limited because the bytes are copied for the write.</summary>
    public long LogBatch => Math.Clamp(Logs.Limit / 16, MiB, 8 * MiB);

    /// <summary>
    /// Returns how many bytes each of the given number of groups may have in flight to a follower, which buffers them until it processes them.
    /// </summary>
    public long InflightOf(int groups) => Math.Clamp(Logs.Limit / groups, MiB, 8 * MiB);

    /// <summary>
    /// Returns how many log bytes each of the given number of groups keeps below its snapshot. Snapshots do not free them, so together they must
    /// leave most of the share available.
    /// </summary>
    public long TailOf(int groups) => Math.Min(8 * MiB, Logs.Limit / groups / 4);
}
