using ActorCluster.Benchmarks.Calls;

namespace ActorCluster.Benchmarks.Scale;

/// <summary>The costs of small grain calls in one cluster.</summary>
/// <param name="Nodes">The number of nodes.</param>
/// <param name="Partitions">The number of partitions.</param>
/// <param name="Write">The cost of a write.</param>
/// <param name="Read">The cost of a read.</param>
/// <param name="RareRead">The cost of a read at a low, fixed rate.</param>
/// <param name="IdleCpuMs">The CPU time of an idle node, in milliseconds per second.</param>
/// <param name="AwakeReplicas">The replicas that were awake after the reads.</param>
sealed record ScaleResult(int Nodes, int Partitions, CallCost Write, CallCost Read, CallCost RareRead, double IdleCpuMs, int AwakeReplicas)
{
    /// <summary>Gets the CPU time that a write adds to that of the idle nodes.</summary>
    public double WriteMicros => AboveIdle(Write);

    /// <summary>Gets the CPU time that a read adds to that of the idle nodes.</summary>
    public double ReadMicros => AboveIdle(Read);

    double AboveIdle(CallCost cost) => cost.Servers.CpuMicros - (Nodes * IdleCpuMs * 1000 / cost.PerSecond);
}
