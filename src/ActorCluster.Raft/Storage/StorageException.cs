using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>The base class of storage errors. The node stops and reports the problem and its location.</summary>
public abstract class StorageException(string message, Exception? inner = null) : IOException(message, inner);

/// <summary>The exception that is thrown when the disk is full. Previously reserved space is not affected.</summary>
public sealed class DiskFullException(string path, Exception? inner = null) : StorageException($"There is not enough disk space for '{path}'.", inner)
{
    /// <summary>Gets the path that could not be written.</summary>
    public string Path { get; } = path;
}

/// <summary>The exception that is thrown when a file lock is already held.</summary>
public sealed class FileLockedException(string path, Exception? inner = null)
    : StorageException($"'{path}' is locked by another process.", inner)
{
    /// <summary>Gets the path of the locked file.</summary>
    public string Path { get; } = path;
}

/// <summary>
/// The exception that is thrown when a durable part of the log is unreadable. The log is left unchanged, because truncating it would lose
/// acknowledged writes. To recover, replace this node's disk or restore it from a copy.
/// </summary>
public sealed class LogDamagedException : StorageException
{
    internal LogDamagedException(string segment, long offset, GroupId? group, string reason)
        : base(
            $"The log is damaged: segment {segment}, offset {offset}, group {(group is { } g ? g.ToString() : "unknown")}: {reason}. " +
            "The damaged data was already durable, so the log was not truncated; nothing was changed.") =>
        (Segment, Offset, Group, Reason) = (segment, offset, group, reason);

    /// <summary>Gets the name of the damaged file.</summary>
    public string Segment { get; }

    /// <summary>Gets the byte offset of the damaged batch or record in the file.</summary>
    public long Offset { get; }

    /// <summary>Gets a description of the damage.</summary>
    public string Reason { get; }

    /// <summary>Gets the affected group, or null if it is unknown.</summary>
    internal GroupId? Group { get; }
}

/// <summary>The exception that is thrown when a required snapshot is missing or unreadable.</summary>
public sealed class SnapshotDamagedException : StorageException
{
    internal SnapshotDamagedException(string path, GroupId group, string reason)
        : base($"Snapshot '{path}' of group {group} is damaged: {reason}.") => (Path, Group, Reason) = (path, group, reason);

    /// <summary>Gets the path of the damaged snapshot.</summary>
    public string Path { get; }

    /// <summary>Gets a description of the damage.</summary>
    public string Reason { get; }

    internal GroupId Group { get; }
}

/// <summary>
/// The exception that is thrown when the files that accompany a state machine's snapshot (see <see cref="IStateInFiles"/>) are unreadable.
/// </summary>
public sealed class FilesDamagedException(string path, string reason, Exception? inner = null)
    : StorageException($"'{path}' cannot be read: {reason}.", inner)
{
    /// <summary>Gets the reason why the files cannot be read.</summary>
    public string Reason { get; } = reason;
}

/// <summary>The exception that is thrown when a small file in the data directory is unreadable.</summary>
public sealed class FileDamagedException(string path, string reason) : StorageException($"'{path}' is damaged: {reason}.")
{
    /// <summary>Gets the path of the damaged file.</summary>
    public string Path { get; } = path;

    /// <summary>Gets a description of the damage.</summary>
    public string Reason { get; } = reason;
}

/// <summary>The exception that is thrown when a file has a format version that this build does not support.</summary>
public sealed class UnsupportedFormatException(string path, uint version, uint supported)
    : StorageException($"'{path}' has format version {version}; this build reads version {supported}.")
{
    /// <summary>Gets the path of the file.</summary>
    public string Path { get; } = path;

    /// <summary>Gets the format version of the file.</summary>
    public uint Version { get; } = version;

    /// <summary>Gets the format version that this build supports.</summary>
    public uint Supported { get; } = supported;
}
