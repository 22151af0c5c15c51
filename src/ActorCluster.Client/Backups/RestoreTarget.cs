using ActorCluster.Calls;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Backup;
using ActorCluster.Protocol.Keyspace;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>What a restore finds in the cluster that it is about to write, and how it therefore begins.</summary>
/// <param name="Members">The cluster's ID and capability level.</param>
/// <param name="State">Its earlier restores.</param>
/// <param name="FirstStep">The first step to import.</param>
sealed record RestoreTarget(Protocol.Admin.Members Members, RestoreState State, RestoreStep FirstStep)
{
    /// <summary>Increment this whenever a backup is divided into other steps, so that such a tool does not resume an older tool's restore.</summary>
    const ulong StepsVersion = 2;

    /// <summary>The version in which a step had one piece. Restores that release 0.6.0 or an earlier one has begun are resumed that way.</summary>
    const ulong SequentialVersion = 1;

    /// <summary>Gets the number of the backup's partitions that a step imports from. Changing it needs a new <see cref="StepsVersion"/>.</summary>
    public int Lanes { get; private init; } = 8;

    public string ClusterId => Members.ClusterId;

    /// <summary>Gets whether the cluster has keys, grains or tables.</summary>
    public bool HasData => State.HasData;

    /// <summary>Gets whether the restore continues an interrupted one of the same backup.</summary>
    public bool Resumes => !State.IsFinished && State.Latest.Run == FirstStep.Run;

    /// <summary>Gets whether the restore first deletes all data.</summary>
    public bool Replaces => FirstStep.Replaces;

    /// <summary>Gets whether deliveries wait after the restore, because it or an earlier one has held them.</summary>
    public bool Holds => FirstStep.Holds;

    /// <summary>Gets whether all the cluster's data stems from an interrupted restore, so that the cluster has none of its own to lose.</summary>
    public bool HasOnlyLeftovers => State is { IsFinished: false, Latest: { BeganEmpty: true } or { Replaces: true } };

    /// <exception cref="BackupException">The cluster is too old for the restore, or the result would mix two points.</exception>
    public static RestoreTarget Of(
        Protocol.Admin.Members members, RestoreState state, BackupManifest manifest, RestoreOptions options, PartitionCaller caller)
    {
        CheckLevel(members, manifest.Capability);
        var replace = options.Replace;
        var target = new RestoreTarget(members, state, new RestoreStep());
        var latest = state.Latest;
        var holds = options.Hold || latest.Holds;
        var isSequential = latest.Source == SourceOf(manifest, latest.Replaces, SequentialVersion);
        if (!state.IsFinished && (isSequential || latest.Source == SourceOf(manifest, latest.Replaces)) && (latest.Replaces || !replace))
            return target with { FirstStep = WithoutProgress(latest, holds), Lanes = isSequential ? 1 : target.Lanes };

        replace |= target.HasOnlyLeftovers;
        if (state is { IsFinished: false, HasData: true } && !replace)
            throw new BackupException($"the restore to {BackupPoint.Format(latest.TakenMs)} was interrupted, and this one would mix with it; "
                + "resume it, or add --replace to delete all data first");
        if (state is { HasData: true, Latest.IsAbandoned: true } && latest.TakenMs != manifest.TakenMs && !replace)
            throw new BackupException($"the restore to {BackupPoint.Format(latest.TakenMs)} was abandoned, and this one would mix with it; "
                + "add --replace to delete all data first");
        var first = new RestoreStep { Source = SourceOf(manifest, replace), Run = state.NextRun(caller), Number = 1, TakenMs = manifest.TakenMs };
        (first.Replaces, first.Holds) = (replace, holds);
        return target with { FirstStep = first };
    }

    /// <exception cref="BackupException">The cluster's nodes would ignore a part of what a restore sends.</exception>
    public static void CheckLevel(Protocol.Admin.Members members, uint level)
    {
        if (members.Capability < level)
            throw new BackupException($"the restore needs capability level {level}, "
                + $"and the cluster has level {members.Capability}; upgrade all its nodes first");
    }

    /// <summary>Returns why the pending messages of a cluster's backup may have taken effect in data that the restore keeps, or null.</summary>
    public string? WhyMessagesRepeat(string sourceCluster)
    {
        if (Replaces || Resumes || !HasData) return null;
        if (State is { Latest.TakenMs: > 0 }) return "the cluster has been restored before";
        if (sourceCluster == Archive.UnknownOwner) return "the backup may be from this cluster";
        return sourceCluster == ClusterId ? "the backup is from this cluster" : null;
    }

    /// <summary>Returns this target with the data and the tables that callers have written since it was inspected.</summary>
    public async Task<RestoreTarget> RefreshAsync(PartitionCaller caller, CancellationToken ct)
    {
        var now = await RestoreState.ReadAsync(caller, ct);
        var first = FirstStep.Clone();
        if (!Resumes) first.BeganEmpty = !now.HasData;
        return this with { State = State with { HasData = now.HasData, Tables = now.Tables }, FirstStep = first };
    }

    /// <summary>A restore that replaces has further steps, so no tool may take it for one that does not.</summary>
    static ulong SourceOf(BackupManifest manifest, bool replaces, ulong version = StepsVersion) =>
        StableHash.Of(manifest.ToByteArray()) + (replaces ? ~version : version);

    static RestoreStep WithoutProgress(RestoreStep step, bool holds)
    {
        var first = new RestoreStep(step) { Holds = holds };
        first.Done.Clear();
        return first;
    }
}
