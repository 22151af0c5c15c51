namespace ActorCluster.Client.Backups;

/// <summary>Selects the point of a backup and how it is restored.</summary>
public sealed record RestoreOptions
{
    /// <summary>
    /// Gets the time to restore, or null for the newest point. The restore fails if the backup may lack more than the last minute before that time.
    /// </summary>
    public DateTimeOffset? At { get; init; }

    /// <summary>Gets whether all data of the cluster is deleted first. Otherwise, what the backup does not contain stays.</summary>
    public bool Replace { get; init; }

    /// <summary>
    /// Gets whether the backup's pending messages are delivered although they may have taken effect in this cluster already. Without this or
    /// <see cref="Replace"/>, such a restore fails.
    /// </summary>
    public bool Redeliver { get; init; }

    /// <summary>
    /// Gets whether reminders, timers, messages, events and workflows wait until <see cref="BackupClient.ReleaseAsync"/> is called.
    /// </summary>
    public bool Hold { get; init; }

    /// <summary>Gets whether the backup's tokens are created too. A token whose name exists in the cluster is left as it is.</summary>
    public bool Tokens { get; init; }
}
