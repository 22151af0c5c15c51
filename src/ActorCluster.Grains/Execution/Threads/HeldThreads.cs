using ActorCluster.Raft;

namespace ActorCluster.Grains.Execution;

/// <summary>The health warning for threads that grain code does not return. Only a restart frees such a thread.</summary>
static class HeldThreads
{
    public static readonly TimeSpan Limit = TimeSpan.FromSeconds(30);

    public static NodeCondition Condition(TimeSpan limit) => new("grain_threads", _ => GrainScheduler.CountHeldFor(limit) is > 0 and var held
        ? $"grain code has held {held} thread(s) for more than {limit.TotalSeconds:0} s. "
            + "The log names the grains that are stuck; a restart frees the threads"
        : null);
}
