namespace ActorCluster.Raft.Storage;

/// <summary>A base class that forwards every call to another file system, except for opening files, which the derived class implements.</summary>
abstract class FileSystemDecorator(IFileSystem files) : IFileSystem
{
    /// <summary>Gets the underlying file system.</summary>
    protected IFileSystem Files => files;

    /// <summary>Opens a file for positional reads and writes.</summary>
    public abstract IStorageFile Open(string path, FileOpening mode);

    /// <inheritdoc/>
    public bool FileExists(string path) => files.FileExists(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path) => files.CreateDirectory(path);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => files.ListFiles(directory);

    /// <inheritdoc/>
    public void Rename(string from, string to) => files.Rename(from, to);

    /// <inheritdoc/>
    public void Delete(string path) => files.Delete(path);

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => files.SyncDirectory(directory);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => files.ListDirectories(directory);

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => files.DeleteDirectory(path);

    /// <inheritdoc/>
    public bool IsOfSystem => files.IsOfSystem;

    /// <inheritdoc/>
    public IDisposable Lock(string path) => files.Lock(path);
}

/// <summary>A base class that forwards every call to another file, unless the derived class overrides it.</summary>
abstract class StorageFileDecorator(IStorageFile file) : IStorageFile
{
    /// <summary>Gets the length of the underlying file in bytes.</summary>
    public long Length => file.Length;

    /// <inheritdoc/>
    public virtual int Read(long offset, Span<byte> buffer) => file.Read(offset, buffer);

    /// <inheritdoc/>
    public void Write(long offset, ReadOnlySpan<byte> bytes) => file.Write(offset, bytes);

    /// <inheritdoc/>
    public void SetLength(long length) => file.SetLength(length);

    /// <inheritdoc/>
    public void Preallocate(long length) => file.Preallocate(length);

    /// <inheritdoc/>
    public virtual void Sync() => file.Sync();

    /// <summary>Closes the underlying file.</summary>
    public void Dispose()
    {
        file.Dispose();
        GC.SuppressFinalize(this);
    }
}
