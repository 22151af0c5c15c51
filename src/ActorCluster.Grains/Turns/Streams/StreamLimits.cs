namespace ActorCluster.Grains.Turns;

/// <summary>The limits of the streams that grain methods return.</summary>
static class StreamLimits
{
    /// <summary>A batch ends with the item that reaches either limit. A read-only iterator is at most one batch ahead of its consumer.</summary>
    public const int BatchItems = 256, BatchBytes = 64 * 1024;

    /// <summary>An item of this size still fits in a reply after an almost full batch.</summary>
    public const int ItemBytes = Protocol.Limits.MaxValueBytes - (2 * BatchBytes);

    /// <summary>The most continuations that one turn runs, so that an iterator that loops on <c>Task.Yield</c> lets other calls run.</summary>
    public const int StepsPerTurn = 1024;

    public const int PerGrain = 1024;

    /// <summary>What a stream counts toward the node's budget in addition to its data.</summary>
    public const int OverheadBytes = 8 * 1024;

    /// <summary>A stream without a call for this long is closed within the same time again.</summary>
    public static readonly TimeSpan Idle = TimeSpan.FromMinutes(1);
}
