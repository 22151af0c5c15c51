namespace ActorCluster.SignalR;

/// <summary>Defines the fixed limits of the backplane.</summary>
static class BackplaneLimits
{
    /// <summary>The maximum size of a command, and of the commands that share a log entry.</summary>
    public const int CommandBytes = 512 * 1024;

    /// <summary>The size that a buffered message counts for in addition to its data.</summary>
    public const int OverheadBytes = 64;

    public const int MinBufferBytes = 2 * CommandBytes;

    public static readonly TimeSpan MinServerTimeout = TimeSpan.FromMilliseconds(100);
    public static readonly TimeSpan MaxServerTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How long a server keeps a request for a client result after its caller's last probe.</summary>
    public static readonly TimeSpan AbandonedResultTime = 2 * MaxServerTimeout;
}
