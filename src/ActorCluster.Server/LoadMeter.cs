using ActorCluster.Protocol.Membership;
using ActorCluster.Raft;
using Proto;

namespace ActorCluster;

/// <summary>Measures this process's load for the other members. This class is not thread-safe.</summary>
sealed class LoadMeter(ActorSystem system, Func<IEnumerable<IReplicaGroup>> groups, TimeProvider time)
{
    long _at = time.GetTimestamp();
    TimeSpan _cpu = Environment.CpuUsage.TotalTime;

    /// <summary>Returns the current load. The CPU usage is the average since the previous call.</summary>
    public NodeLoad Measure()
    {
        var (at, cpu) = (time.GetTimestamp(), Environment.CpuUsage.TotalTime);
        var had = time.GetElapsedTime(_at, at) * Environment.ProcessorCount;
        var used = had > TimeSpan.Zero ? (cpu - _cpu) / had : 0;
        (_at, _cpu) = (at, cpu);
        return new NodeLoad
        {
            Actors = (uint)system.ProcessRegistry.ProcessCount,
            Leads = (uint)groups().Count(g => g.Status.Role == RaftRole.Leader),
            CpuPercent = Percent(used),
            MemoryPercent = Percent(Environment.WorkingSet / (double)GC.GetGCMemoryInfo().TotalAvailableMemoryBytes),
        };
    }

    static uint Percent(double share) => (uint)Math.Clamp(Math.Round(share * 100), 0, 100);
}
