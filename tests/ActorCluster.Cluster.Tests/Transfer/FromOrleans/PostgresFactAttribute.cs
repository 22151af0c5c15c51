using ActorCluster.Benchmarks.VirtualActors;

namespace ActorCluster.Cluster.Tests.Transfer.FromOrleans;

sealed class PostgresFactAttribute : FactAttribute
{
    public PostgresFactAttribute()
    {
        if (IsSkipped) Skip = "PostgreSQL is not installed";
    }

    public static bool IsSkipped => PostgresServer.Programs is null && !FullSuite.RequiresTools;
}
