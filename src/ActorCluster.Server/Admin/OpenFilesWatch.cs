using ActorCluster.Raft;

namespace ActorCluster.Admin;

/// <summary>Warns before the process runs out of file descriptors, which stops the node at its next log segment or snapshot.</summary>
/// <param name="measure">Returns the open descriptors and their limit, or zeros if they are unknown.</param>
/// <param name="time">The node's clock.</param>
sealed class OpenFilesWatch(Func<(ulong Open, ulong Most)> measure, TimeProvider time)
{
    /// <summary>Counting reads a directory that has an entry for every connection.</summary>
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(10);

    long _measuredAt = time.GetTimestamp();
    string? _warning;

    /// <summary>Gets the condition. It begins at 90 % of the limit and ends below 80 %.</summary>
    public NodeCondition Condition => new("open_files", Check);

    string? Check(bool isWarning)
    {
        if (time.GetElapsedTime(_measuredAt) < Interval) return _warning;
        _measuredAt = time.GetTimestamp();
        var (open, most) = measure();
        if (most == 0) return _warning; // Measuring needs a descriptor too.
        return _warning = open < most / 10 * (isWarning ? 8UL : 9UL)
            ? null
            : FormattableString.Invariant($"it has {open} files and connections open, and stops if it reaches the limit of {most}");
    }
}
