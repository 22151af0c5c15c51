namespace ActorCluster.Keyspace;

/// <summary>A part of a partition that stores times which must not be in the future.</summary>
interface IDatedPart
{
    /// <summary>Returns whether a clock of the part is ahead, which another partition can have caused.</summary>
    bool IsAhead(ulong nowMs);

    /// <summary>Does a bounded amount of the work of setting the time back. Returns false if more remains.</summary>
    bool TrySetTimeBack(ulong nowMs);
}

/// <summary>The rule for partitions whose time a wrong clock has advanced.</summary>
static class PartitionTime
{
    /// <summary>A partition that is ahead by less than this needs no repair. Every replica applies the same value.</summary>
    public const ulong SlackMs = 60_000;

    public static bool IsAhead(ulong timeMs, ulong nowMs) => timeMs > nowMs + SlackMs;
}
