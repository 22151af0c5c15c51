using ActorCluster.Files;
using Microsoft.Win32.SafeHandles;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// The operating system's file system. It uses unbuffered handles with positional writes, because <see cref="FileStream"/> buffers and has been known
/// to skip its first flush to disk (dotnet/runtime#99445), and memory maps hide write errors.
/// </summary>
sealed class OsFileSystem : IFileSystem
{
    static readonly FileInUse InUse = new(Thread.Sleep);

    /// <summary>Gets the shared instance.</summary>
    public static OsFileSystem Instance { get; } = new();

    /// <inheritdoc/>
    public IStorageFile Open(string path, FileOpening mode) => InUse.Open(path, () => new OsFile(path, mode));

    /// <inheritdoc/>
    public bool FileExists(string path) => File.Exists(path) || ThrowUnlessAbsent(path);

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        path = Path.GetFullPath(path);
        if (Directory.Exists(path)) return;
        var parent = Path.GetDirectoryName(path);
        if (parent is not null) CreateDirectory(parent);
        try
        {
            PrivateFiles.CreateDirectory(path);
        }
        catch (IOException e) when (IsDiskFull(e))
        {
            throw new DiskFullException(path, e);
        }

        if (parent is not null) SyncDirectory(parent);
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory) => NamesIn(directory, Directory.GetFiles);

    /// <inheritdoc/>
    public IReadOnlyList<string> ListDirectories(string directory) => NamesIn(directory, Directory.GetDirectories);

    /// <inheritdoc/>
    public void DeleteDirectory(string path) => InUse.Unlink(path, () => Directory.Delete(path, recursive: true));

    /// <inheritdoc/>
    public bool IsOfSystem => true;

    /// <inheritdoc/>
    public void Rename(string from, string to) => InUse.Unlink(to, () =>
    {
        if (Directory.Exists(from)) Directory.Move(from, to);
        else File.Move(from, to, overwrite: true);
    });

    /// <inheritdoc/>
    public void Delete(string path) => InUse.Unlink(path, () => File.Delete(path));

    /// <inheritdoc/>
    public void SyncDirectory(string directory) => FileSync.SyncDirectory(directory);

    /// <inheritdoc/>
    public IDisposable Lock(string path)
    {
        if (!OperatingSystem.IsWindows()) return UnixFile.Lock(path);
        try
        {
            return File.OpenHandle(PrivateFiles.CreateFile(path), FileMode.OpenOrCreate, FileAccess.ReadWrite, FileShare.None);
        }
        catch (IOException e) when ((e.HResult & 0xffff) is 0x20 or 0x21)
        {
            throw new FileLockedException(path, e); // ERROR_SHARING_VIOLATION, ERROR_LOCK_VIOLATION
        }
    }

    static bool DirectoryExists(string path) => Directory.Exists(path) || ThrowUnlessAbsent(path);

    /// <summary>
    /// Returns false, or throws the error that prevents examining the path. The <c>Exists</c> methods also return false for a missing permission or
    /// an I/O error, and recovery discards a replica whose snapshot is missing.
    /// </summary>
    static bool ThrowUnlessAbsent(string path)
    {
        if (path.Length > 0) _ = new FileInfo(path).Attributes;
        return false;
    }

    /// <summary>ENOSPC and EDQUOT on Unix; ERROR_DISK_FULL, ERROR_HANDLE_DISK_FULL and ERROR_DISK_QUOTA_EXCEEDED on Windows.</summary>
    internal static bool IsDiskFull(IOException e) => OperatingSystem.IsWindows()
        ? (e.HResult & 0xffff) is 0x70 or 0x27 or 0x50f
        : e.HResult == 28 || e.HResult == (OperatingSystem.IsMacOS() ? 69 : 122);

    static string[] NamesIn(string directory, Func<string, string[]> list)
    {
        try
        {
            return DirectoryExists(directory) ? [.. list(directory).Select(path => Path.GetFileName(path)).Order(StringComparer.Ordinal)] : [];
        }
        catch (DirectoryNotFoundException)
        {
            return []; // It was deleted or moved after the check.
        }
    }

    sealed class OsFile(string path, FileOpening mode) : IStorageFile
    {
        readonly SafeFileHandle _handle = Open(path, mode);
        readonly UnwrittenRange _unwritten = new();

        public long Length => RandomAccess.GetLength(_handle);

        public int Read(long offset, Span<byte> buffer) => RandomAccess.Read(_handle, buffer, offset);

        public void Write(long offset, ReadOnlySpan<byte> bytes)
        {
            try
            {
                RandomAccess.Write(_handle, bytes, offset);
                _unwritten.WriteAhead(_handle, offset + bytes.Length, bytes.Length);
            }
            catch (IOException e) when (IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public void SetLength(long length)
        {
            _unwritten.Clear();
            RandomAccess.SetLength(_handle, length);
        }

        public void Preallocate(long length)
        {
            try
            {
                var before = Length;
                if (OperatingSystem.IsLinux())
                {
                    UnixFile.Preallocate(_handle, length, path);
                    _unwritten.Add(before, length);
                }
                else if (before < length)
                {
                    RandomAccess.SetLength(_handle, length);
                }
            }
            catch (IOException e) when (IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }

        public void Sync() => FileSync.SyncData(_handle, path);

        public void Dispose() => _handle.Dispose();

        static SafeFileHandle Open(string path, FileOpening mode)
        {
            try
            {
                if (mode == FileOpening.Create) PrivateFiles.CreateFile(path);
                return mode switch
                {
                    FileOpening.Read => File.OpenHandle(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete),
                    FileOpening.ReadWrite => File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete),
                    FileOpening.Create => File.OpenHandle(path, FileMode.Create, FileAccess.ReadWrite, FileShare.ReadWrite | FileShare.Delete),
                    _ => throw new ArgumentOutOfRangeException(nameof(mode), mode, message: null),
                };
            }
            catch (IOException e) when (IsDiskFull(e))
            {
                throw new DiskFullException(path, e);
            }
        }
    }
}
