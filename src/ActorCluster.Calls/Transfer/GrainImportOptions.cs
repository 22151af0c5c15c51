using ActorCluster.Protocol.Grains;

namespace ActorCluster;

/// <summary>Specifies what an import does with a grain that already has stored state.</summary>
public enum ExistingGrains
{
    /// <summary>The import fails and names the line.</summary>
    Fail,

    /// <summary>The grain stays unchanged.</summary>
    Skip,

    /// <summary>The imported state, reminders and collections replace all of the grain's own.</summary>
    Replace,
}

/// <summary>The options of <see cref="GrainTransferClient.ImportAsync"/>.</summary>
public sealed record GrainImportOptions
{
    /// <summary>Gets what happens to a grain that already exists. The default is <see cref="ExistingGrains.Fail"/>.</summary>
    public ExistingGrains Existing { get; init; }

    /// <summary>Gets a value that indicates whether the input is only checked. The result then reports what an import would do.</summary>
    public bool DryRun { get; init; }

    /// <summary>
    /// Gets a value that indicates whether grains are written while the input is read, up to the first bad line. By default, the whole input is
    /// checked first, which needs a temporary file if the stream cannot seek.
    /// </summary>
    public bool SinglePass { get; init; }

    /// <summary>Gets the line at which to resume. Grains that begin on earlier lines are ignored.</summary>
    public long FromLine { get; init; } = 1;

    /// <summary>Gets the receiver of progress reports, or null for none.</summary>
    public IProgress<GrainImportProgress>? Progress { get; init; }

    /// <summary>Gets a value that indicates whether a state may have null for a member of a non-nullable reference type.</summary>
    public bool AllowNull { get; init; }

    /// <summary>Gets whether a value from Orleans that no member receives is an error instead of a warning.</summary>
    internal bool RejectsUnknown { get; init; }

    /// <summary>Gets the rule for a member that has an initializer and that Orleans did not store.</summary>
    internal OmittedMembers Omitted { get; init; }
}
