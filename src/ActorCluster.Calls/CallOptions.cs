using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>The limits and timeouts of the calls that one process makes.</summary>
sealed record CallOptions
{
    /// <summary>Gets the maximum number of requests in flight. Further requests are rejected as <c>Overloaded</c>.</summary>
    public int MaxInFlight { get; init; } = 16_384;

    /// <summary>
    /// Gets the maximum number of sequence-numbered requests in flight to one partition. Further requests wait, except that a quarter more can
    /// pass busy grains. A partition retains the replies to 4,096 requests.
    /// </summary>
    public int MaxInFlightPerSession { get; init; } = SessionWindow.Largest;

    /// <summary>Gets how long to wait for a node's response before the request is retried on the same node or another one.</summary>
    public TimeSpan AttemptTimeout { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>Gets the timeout of requests that specify no deadline.</summary>
    public TimeSpan RequestTimeout { get; init; } = TimeSpan.FromSeconds(5);

    /// <summary>Gets the initial delay between attempts. It doubles up to <see cref="MaxRetryPause"/>.</summary>
    public TimeSpan MinRetryPause { get; init; } = TimeSpan.FromMilliseconds(5);

    public TimeSpan MaxRetryPause { get; init; } = TimeSpan.FromMilliseconds(40);

    /// <summary>
    /// Gets a value that indicates whether a request that is rejected as <c>Overloaded</c> is retried until its deadline. A node does not retry, and
    /// passes the rejection on to its caller.
    /// </summary>
    public bool WaitsForRoom { get; init; }

    /// <summary>The share for replies that a read collects from several partitions. If it is null, they are not counted.</summary>
    public MemoryShare? Reads { get; init; }

    /// <summary>Gets the label of this process's sessions in the cluster's session lists.</summary>
    public string Label { get; init; } = "";

    /// <summary>Gets the owner of this process's sessions in the cluster's session lists.</summary>
    public ulong Owner { get; init; }
}
