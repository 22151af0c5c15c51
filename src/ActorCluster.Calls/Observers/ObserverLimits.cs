using ActorCluster.Protocol;

namespace ActorCluster.Calls.Observers;

/// <summary>Defines the limits and intervals of observers.</summary>
static class ObserverLimits
{
    public const int SecretBytes = 32;

    /// <summary>The memory that a queued notification is assumed to use in addition to its arguments.</summary>
    public const int OverheadBytes = 192;

    /// <summary>The maximum size of one turn's notifications, of a node's queue for one process, and of one observer's queue.</summary>
    public const int QueueBytes = 16 * 1024 * 1024;

    /// <summary>The maximum size of all queues on the sending side of a node, and on the receiving side of a process.</summary>
    public static readonly long TotalBytes = Math.Min(64 * 1024 * 1024, MemoryBudget.OfProcess().Streams);

    /// <summary>The size at which a response takes no further notification.</summary>
    public const int BatchBytes = 512 * 1024;

    /// <summary>The maximum number of notifications in a response, and therefore of deleted observers in a poll.</summary>
    public const int BatchCount = (BatchBytes / OverheadBytes) + 1;

    /// <summary>The maximum number of different <c>onGap</c> callbacks of one observer.</summary>
    public const int GapCallbacks = 10_000;

    /// <summary>The maximum number of processes for which a node has a queue.</summary>
    public const int Processes = 100_000;

    /// <summary>The number of gone processes, and of deleted observers, that a node remembers. One that was forgotten is detected again.</summary>
    public const int Remembered = 100_000;

    /// <summary>The number of ticks without a poll after which a process is gone. A stalled node does not tick, so it blames no process.</summary>
    public const int SilentTicks = 6;

    /// <summary>The interval at which a node responds to waiting polls and checks for silent processes.</summary>
    public static readonly TimeSpan Tick = TimeSpan.FromSeconds(5);

    /// <summary>How long a shutdown waits to deliver the last notifications, or to report that its observers are gone.</summary>
    public static readonly TimeSpan Shutdown = TimeSpan.FromSeconds(1);
}
