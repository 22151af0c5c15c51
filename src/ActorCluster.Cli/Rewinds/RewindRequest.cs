using ActorCluster.Protocol.Grains;

namespace ActorCluster.Cli.Rewinds;

/// <summary>Which grains return to their state at a time.</summary>
sealed record RewindRequest(string Kind, DateTimeOffset At)
{
    public IReadOnlyList<string> Identities { get; init; } = [];

    public string Prefix { get; init; } = "";

    /// <summary>Gets the conditions on the current states.</summary>
    public string Filter { get; init; } = "";

    /// <summary>Gets the application versions whose changes are undone. If there are none, all changes are undone.</summary>
    public IReadOnlyList<string> ChangedBy { get; init; } = [];

    /// <summary>Gets whether the grains are the instances of a workflow.</summary>
    public bool IsWorkflow { get; init; }

    /// <summary>Gets whether an instance is rewound although it then waits for a signal or a child that it has already consumed.</summary>
    public bool AllowsWaiting { get; init; }

    /// <summary>Gets whether reminders are restored. Those of a workflow always are, because only its reminder continues an instance.</summary>
    public bool RestoresReminders { get => field || IsWorkflow; init; }

    /// <summary>Gets the ID of the cluster that wrote the backup, or null if that is the live one.</summary>
    public string? OtherCluster { get; init; }

    /// <summary>Gets whether grains that were deleted since are restored. Nothing records who deleted them.</summary>
    public bool RestoresDeleted { get; init; }

    public bool IsDryRun { get; init; }
}

enum RewindStatus
{
    Unchanged,
    Rewound,

    /// <summary>The grain did not exist at the time, so the rewind deletes it.</summary>
    Removed,

    /// <summary>The grain was deleted since, and stays deleted.</summary>
    Missing,

    /// <summary>The grain has a change that must not be undone, and is left alone.</summary>
    Conflict,

    /// <summary>The cluster cannot store the earlier state.</summary>
    Rejected,
}

/// <summary>What a rewind does with one grain.</summary>
sealed record RewindOutcome(string Identity, RewindStatus Status, string Reason = "")
{
    /// <summary>Gets the changes since the time, newest first.</summary>
    public IReadOnlyList<GrainChange> Changes { get; init; } = [];

    /// <summary>Gets the differences that a dry run has found.</summary>
    public IReadOnlyList<string> Differences { get; init; } = [];

    public bool Writes => Status is RewindStatus.Rewound or RewindStatus.Removed;
}
