namespace ActorCluster.Raft.Storage;

/// <summary>
/// An in-memory file system for diskless nodes and for tests that do not concern the disk. It meets every guarantee of <see cref="IFileSystem"/>,
/// except that data is durable only for the lifetime of this object. The node's identity, terms and votes are lost together, so a node that starts on
/// a new instance is a new node with a new uid and does not stand in for the old one (docs/internals/disk.md). This class is thread-safe.
/// </summary>
/// <param name="capacityBytes">The maximum total size of all files, including reserved space. Beyond it, the disk is full.</param>
public sealed class InMemoryFileSystem(long capacityBytes = long.MaxValue) : IFileSystem
{
    readonly Lock _gate = new();
    readonly Dictionary<string, SortedDictionary<string, InMemoryFile>> _directories = new(StringComparer.Ordinal);
    readonly HashSet<string> _locks = new(StringComparer.Ordinal);
    long _usedBytes;

    /// <summary>Gets the total size of all files, including reserved space.</summary>
    public long UsedBytes => Volatile.Read(ref _usedBytes);

    /// <inheritdoc/>
    public IStorageFile Open(string path, FileOpening mode)
    {
        lock (_gate)
        {
            var names = Names(path);
            if (!names.TryGetValue(Path.GetFileName(path), out var file))
            {
                if (mode != FileOpening.Create) throw new FileNotFoundException($"no such file: {path}", path);
                names.Add(Path.GetFileName(path), file = new InMemoryFile(this, path));
            }
            else if (mode == FileOpening.Create)
            {
                file.SetLength(0);
            }

            return new Handle(file, path, canWrite: mode != FileOpening.Read);
        }
    }

    /// <inheritdoc/>
    public bool FileExists(string path)
    {
        lock (_gate) return _directories.TryGetValue(DirectoryOf(path), out var names) && names.ContainsKey(Path.GetFileName(path));
    }

    /// <inheritdoc/>
    public void CreateDirectory(string path)
    {
        lock (_gate)
        {
            for (var directory = Normalize(path); directory.Length > 0; directory = DirectoryOf(directory))
                _directories.TryAdd(directory, new SortedDictionary<string, InMemoryFile>(StringComparer.Ordinal));
        }
    }

    /// <inheritdoc/>
    public IReadOnlyList<string> ListFiles(string directory)
    {
        lock (_gate) return _directories.TryGetValue(Normalize(directory), out var names) ? [.. names.Keys] : [];
    }

    /// <inheritdoc/>
    public void Rename(string from, string to)
    {
        lock (_gate)
        {
            Invariant.Check(DirectoryOf(from) == DirectoryOf(to), $"cannot rename '{from}' to '{to}', which is in another directory");
            var names = Names(from);
            if (!names.Remove(Path.GetFileName(from), out var file)) throw new FileNotFoundException($"no such file: {from}", from);
            if (names.Remove(Path.GetFileName(to), out var replaced)) replaced.Unnamed();
            names.Add(Path.GetFileName(to), file);
        }
    }

    /// <inheritdoc/>
    public void Delete(string path)
    {
        lock (_gate)
        {
            if (Names(path).Remove(Path.GetFileName(path), out var file)) file.Unnamed();
        }
    }

    /// <inheritdoc/>
    public void SyncDirectory(string directory)
    {
        lock (_gate)
        {
            if (!_directories.ContainsKey(Normalize(directory))) throw new DirectoryNotFoundException($"no such directory: {directory}");
        }
    }

    /// <inheritdoc/>
    public IDisposable Lock(string path)
    {
        lock (_gate)
        {
            Names(path);
            if (!_locks.Add(Normalize(path))) throw new FileLockedException(path);
            return new HeldLock(this, path);
        }
    }

    /// <summary>Accounts for a file that grows or shrinks by the given number of bytes.</summary>
    internal void Take(long bytes, string path)
    {
        var used = Interlocked.Add(ref _usedBytes, bytes);
        if (bytes <= 0 || used <= capacityBytes) return;
        Interlocked.Add(ref _usedBytes, -bytes);
        throw new DiskFullException(path);
    }

    SortedDictionary<string, InMemoryFile> Names(string path) =>
        _directories.TryGetValue(DirectoryOf(path), out var names)
            ? names
            : throw new DirectoryNotFoundException($"no such directory: {DirectoryOf(path)}");

    static string DirectoryOf(string path) => Normalize(Path.GetDirectoryName(path) ?? "");

    /// <summary>Windows accepts both separators, and <see cref="Path"/> returns backslashes there.</summary>
    static string Normalize(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    /// <summary>An open file. As on Unix, it remains readable and writable after it is deleted.</summary>
    sealed class Handle : IStorageFile
    {
        readonly InMemoryFile _file;
        readonly string _path;
        readonly bool _canWrite;
        int _closed;

        public Handle(InMemoryFile file, string path, bool canWrite)
        {
            _file = file;
            _path = path;
            _canWrite = canWrite;
            file.Opened();
        }

        public long Length => Opened().Length;

        public int Read(long offset, Span<byte> buffer) => Opened().Read(offset, buffer);

        public void Write(long offset, ReadOnlySpan<byte> bytes) => Writable().Write(offset, bytes);

        public void SetLength(long length) => Writable().SetLength(length);

        public void Preallocate(long length) => Writable().Preallocate(length);

        public void Sync() => Opened();

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _closed, 1) == 0) _file.Closed();
        }

        InMemoryFile Writable() => _canWrite ? Opened() : throw new UnauthorizedAccessException($"'{_path}' is open for reading only");

        InMemoryFile Opened()
        {
            ObjectDisposedException.ThrowIf(Volatile.Read(ref _closed) != 0, this);
            return _file;
        }
    }

    sealed class HeldLock(InMemoryFileSystem disk, string path) : IDisposable
    {
        int _released;

        public void Dispose()
        {
            if (Interlocked.Exchange(ref _released, 1) != 0) return;
            lock (disk._gate) disk._locks.Remove(Normalize(path));
        }
    }
}
