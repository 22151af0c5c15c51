namespace ActorCluster.Raft.Storage;

/// <summary>
/// The file system abstraction that storage uses, backed by the operating system or a simulated disk. Paths are opaque to the caller, except that
/// they work with <see cref="Path.Combine(string,string)"/>.
/// Guarantees (docs/internals/disk.md): written bytes are durable once a later <see cref="IStorageFile.Sync"/> has returned, and name changes
/// (create, rename,
/// delete) are durable once <see cref="SyncDirectory"/> has returned for their directory. Before that, a crash may keep any subset of them and may
/// tear a write anywhere. Any exception from a write, sync or name change is fatal for the caller, because the state of the disk is then unknown.
/// </summary>
public interface IFileSystem
{
    /// <summary>Opens a file for positional reads and writes.</summary>
    /// <exception cref="FileNotFoundException">The file does not exist, and the mode does not create it.</exception>
    /// <exception cref="DiskFullException">There is no space for another file.</exception>
    IStorageFile Open(string path, FileOpening mode);

    /// <summary>Returns whether a file exists.</summary>
    bool FileExists(string path);

    /// <summary>Durably creates a directory and its missing parents. Has no effect if the directory exists.</summary>
    void CreateDirectory(string path);

    /// <summary>
    /// Returns the names, without the directory part, of the files in a directory, in ordinal order. The list is empty if the directory does not
    /// exist.
    /// </summary>
    IReadOnlyList<string> ListFiles(string directory);

    /// <summary>
    /// Renames a file within its directory, atomically replacing any file with the new name. The change is durable after <see cref="SyncDirectory"/>.
    /// A file system that lists directories can also give one a name that is not in use.
    /// </summary>
    void Rename(string from, string to);

    /// <summary>Deletes a file. The change is durable after <see cref="SyncDirectory"/>.</summary>
    void Delete(string path);

    /// <summary>Makes the names in a directory durable.</summary>
    void SyncDirectory(string directory);

    /// <summary>
    /// Returns the names of the subdirectories of a directory, in ordinal order. The list is empty if the directory does not exist.
    /// </summary>
    IReadOnlyList<string> ListDirectories(string directory) => [];

    /// <summary>Deletes a directory recursively. A crash may leave any part of it behind.</summary>
    void DeleteDirectory(string path) => throw new NotSupportedException("this file system does not support deleting directories");

    /// <summary>Gets a value that indicates whether the paths are operating system paths, which a library can open directly.</summary>
    bool IsOfSystem => false;

    /// <summary>Acquires an exclusive lock on a file. The lock is held until it is disposed or the process ends for any reason.</summary>
    /// <exception cref="FileLockedException">The lock is already held.</exception>
    /// <exception cref="IOException">The file system cannot provide a lock, so exclusive access is not guaranteed.</exception>
    IDisposable Lock(string path);
}

/// <summary>Specifies how a file is opened.</summary>
public enum FileOpening
{
    /// <summary>Opens an existing file for reading.</summary>
    Read,

    /// <summary>Opens an existing file for reading and writing.</summary>
    ReadWrite,

    /// <summary>Creates a file for reading and writing. An existing file, such as one left by a crash, is truncated.</summary>
    Create,
}

/// <summary>An open file. Writes must not be concurrent.</summary>
public interface IStorageFile : IDisposable
{
    /// <summary>Gets the length of the file in bytes.</summary>
    long Length { get; }

    /// <summary>
    /// Reads at least one byte, but possibly fewer than requested, as POSIX allows. Returns 0 only at the end of the file. To fill the buffer, call
    /// <see cref="StorageFileReads.ReadFully"/>.
    /// </summary>
    int Read(long offset, Span<byte> buffer);

    /// <summary>Writes all bytes at the offset, extending the file if needed. To append, write at <see cref="Length"/>.</summary>
    /// <exception cref="DiskFullException">
    /// The disk is full. This does not happen within space reserved by <see cref="Preallocate"/>, provided that the file system honors the
    /// reservation.
    /// </exception>
    void Write(long offset, ReadOnlySpan<byte> bytes);

    /// <summary>Truncates the file or extends it with zeros. The change is durable after <see cref="Sync"/>.</summary>
    void SetLength(long length);

    /// <summary>
    /// Reserves space, so that later writes below <paramref name="length"/> cannot fail because the disk is full. The file grows to at least that
    /// length, and unwritten ranges read as zeros.
    /// </summary>
    void Preallocate(long length);

    /// <summary>Makes all previous writes and the file length durable. A failed sync must never be retried.</summary>
    void Sync();
}
