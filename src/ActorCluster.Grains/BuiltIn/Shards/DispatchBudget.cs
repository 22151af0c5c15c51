using ActorCluster.Grains.Model;

namespace ActorCluster.Grains.BuiltIn;

/// <summary>Bounds what one turn of a shard reads and writes for all its subscriptions, so that the turn fits into a log entry.</summary>
sealed class DispatchBudget
{
    const int MaxReadBytes = 1024 * 1024;

    public int ReadBytes { get; set; }

    public int WrittenBytes { get; set; }

    public bool IsSpent => ReadBytes >= MaxReadBytes || WrittenBytes >= GrainLimits.TopicBytesPerTurn;
}
