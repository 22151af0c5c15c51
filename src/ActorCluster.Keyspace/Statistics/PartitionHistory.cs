namespace ActorCluster.Keyspace.Statistics;

/// <summary>The last hour of the requests that all replicas of one node have served.</summary>
sealed class PartitionHistory(TimeProvider time)
{
    public RequestHistory Reads { get; } = new(time);

    public RequestHistory Writes { get; } = new(time);
}
