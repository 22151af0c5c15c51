namespace ActorCluster.Sql;

/// <summary>The state of a <see cref="SqlMirror"/> at one time.</summary>
public sealed record SqlMirrorStatus
{
    /// <summary>Gets the number of the point that the database holds, or 0 if it has none or has not been read.</summary>
    public long Point { get; init; }

    /// <summary>Gets the time at which the cluster had the state of that point, or null.</summary>
    public DateTimeOffset? PointTime { get; init; }

    /// <summary>
    /// Gets the time since the database was last known to hold the archive's newest point. Until that is known, it counts from the mirror's
    /// creation. While the mirror waits for another follower, it reads that time from the database.
    /// </summary>
    public TimeSpan Lag { get; init; }

    /// <summary>Gets the number of rows that are missing from the tables, because they cannot be read or stored.</summary>
    public long RejectedRows { get; init; }

    /// <summary>Gets whether another follower writes to the database.</summary>
    public bool IsWaiting { get; init; }

    /// <summary>Gets why the last attempt has failed, that the lag is too high, or what keeps columns from a view; or null.</summary>
    public string? Problem { get; init; }
}
