using ActorCluster.Raft;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Simulation.Disk;

/// <summary>
/// The disk of one simulated node. Everything written since the last sync is pending: a running process sees it, but a crash may keep any part of it.
/// Writes are kept or lost individually and may be torn. Directory changes (create, rename, delete) are kept or lost individually until their
/// directory is synced. A crash invalidates the dead process's handles.
/// </summary>
sealed class SimDisk(IRandomSource random) : IFileSystem
{
    readonly SortedDictionary<string, SimDirectory> _directories = new(StringComparer.Ordinal);
    readonly HashSet<string> _locks = new(StringComparer.Ordinal);

    /// <summary>A separate random generator for reads, so that a read does not change the outcome of a crash.</summary>
    readonly Xoshiro256 _reads = new(0x5ead);

    readonly SortedDictionary<string, long> _faults = new(StringComparer.Ordinal);

    internal IRandomSource Random => random;

    /// <summary>Gets the number of crashes and kills so far. A handle that was opened before the latest one is invalid.</summary>
    internal int Life { get; private set; }

    /// <summary>Gets the number of completed file and directory syncs.</summary>
    public long Syncs { get; private set; }

    /// <summary>
    /// Gets the number of crashes that lost data. Together with the number of torn writes, it measures the fault generator's coverage.
    /// </summary>
    public long CrashesThatLost { get; private set; }

    public long TornWrites { get; internal set; }

    /// <summary>Gets how often each kind of fault has occurred.</summary>
    public IReadOnlyDictionary<string, long> Faults => _faults;

    /// <summary>
    /// Gets or sets a countdown to a crash. If set, the process dies (<see cref="SimulatedCrashException"/>) instead of performing the n-th
    /// disk-modifying operation from now.
    /// </summary>
    public int? CrashAfterOperations { get; set; }

    /// <summary>
    /// Gets or sets whether the process dies between the next rename and the operation after it, which would be the sync of its directory.
    /// </summary>
    public bool CrashAfterRename { get; set; }

    /// <summary>Gets or sets the probability that a read returns fewer bytes than were requested and available, as POSIX allows.</summary>
    public double ShortReads { get; set; } = 0.1;

    public long ShortReadsGiven { get; private set; }

    /// <summary>
    /// Gets or sets whether the disk is full. On a full disk, no file can be created or grow, but preallocated space can still be written.
    /// </summary>
    public bool IsFull { get; set; }

    /// <summary>
    /// Gets or sets a countdown to a sync failure. If set, the n-th sync from now fails. An arbitrary part of the bytes that it should have made
    /// durable reaches the disk, while memory keeps all of them. No later sync writes them; they reach the disk only if they are written again
    /// (Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020, table 1). Directory changes stay pending.
    /// </summary>
    public int? FailSyncAfter { get; set; }

    /// <summary>Simulates a power loss or kernel crash. Only some of the pending changes survive.</summary>
    public void Crash()
    {
        Life++;
        CrashAfterOperations = null;
        CrashAfterRename = false;
        FailSyncAfter = null;
        _locks.Clear();
        var manner = (CrashMode)random.Next(4);
        var lost = false;
        foreach (var directory in _directories.Values)
        {
            lost |= directory.CrashNames(this, random, manner);
            foreach (var file in directory.Files) lost |= file.Crash(this, random, manner);
        }

        if (lost) CrashesThatLost++;
    }

    /// <summary>
    /// Simulates the death of the process while the kernel keeps running (kill -9). No pending change is lost, but handles and locks become invalid.
    /// </summary>
    public void Kill()
    {
        Life++;
        CrashAfterOperations = null;
        CrashAfterRename = false;
        FailSyncAfter = null;
        _locks.Clear();
    }

    /// <summary>Replaces the disk with an empty one. Call this after <see cref="Crash"/> or <see cref="Kill"/>.</summary>
    public void Wipe() => _directories.Clear();

    /// <summary>
    /// Corrupts a file's durable bytes at a random position before an offset, with a flipped bit, a zeroed sector, or a sector that holds data from
    /// elsewhere (a misdirected write).
    /// </summary>
    public void Damage(string path, long before)
    {
        var content = Directory(path).Names[Path.GetFileName(path)];
        var length = (int)Math.Min(before, content.Length);
        if (length > 0) content.Damage(this, random.Next(length), random);
    }

    public IStorageFile Open(string path, FileOpening mode)
    {
        var directory = Directory(path);
        var name = Path.GetFileName(path);
        if (mode == FileOpening.Create)
        {
            Changing();
            if (directory.Names.TryGetValue(name, out var existing)) existing.SetLength(0);
            else if (IsFull) throw Full(path);
            else directory.Change(new NameChange(null, name, new SimFileContent()));
        }

        return directory.Names.TryGetValue(name, out var content)
            ? new SimFile(this, content)
            : throw new FileNotFoundException($"no such file: {path}", path);
    }

    public bool FileExists(string path) =>
        _directories.TryGetValue(DirectoryName(path), out var directory) && directory.Names.ContainsKey(Path.GetFileName(path));

    public void CreateDirectory(string path)
    {
        for (var directory = Normalize(path); directory.Length > 0; directory = DirectoryName(directory))
            _directories.TryAdd(directory, new SimDirectory());
    }

    public IReadOnlyList<string> ListFiles(string directory) =>
        _directories.TryGetValue(Normalize(directory), out var found) ? [.. found.Names.Keys] : [];

    public IReadOnlyList<string> ListDirectories(string directory) =>
        [.. _directories.Keys.Where(d => DirectoryName(d) == Normalize(directory)).Select(d => Path.GetFileName(d))];

    /// <summary>Deletes a directory. The directory itself disappears immediately, and its files are deleted one by one.</summary>
    public void DeleteDirectory(string path)
    {
        foreach (var inside in ListDirectories(path)) DeleteDirectory(Path.Combine(path, inside));
        foreach (var name in ListFiles(path)) Delete(Path.Combine(path, name));
        Changing();
        _directories.Remove(Normalize(path));
    }

    public void Rename(string from, string to)
    {
        Changing();
        var directory = Directory(from);
        Invariant.Check(DirectoryName(from) == DirectoryName(to), "renames stay within a directory");
        if (!directory.Names.TryGetValue(Path.GetFileName(from), out var content)) throw new FileNotFoundException($"no such file: {from}", from);
        directory.Change(new NameChange(Path.GetFileName(from), Path.GetFileName(to), content));
        if (CrashAfterRename) CrashAfterOperations = 0;
    }

    public void Delete(string path)
    {
        Changing();
        var directory = Directory(path);
        if (directory.Names.ContainsKey(Path.GetFileName(path))) directory.Change(new NameChange(Path.GetFileName(path), null, null));
    }

    public void SyncDirectory(string directory)
    {
        Changing();
        if (SyncFails()) throw SyncFailed();
        if (!_directories.TryGetValue(Normalize(directory), out var names))
            throw new DirectoryNotFoundException($"no such directory: {directory}");
        names.Sync();
        Syncs++;
    }

    public IDisposable Lock(string path)
    {
        if (!_locks.Add(Normalize(path))) throw new FileLockedException(path, new IOException("the lock is already held by this process"));
        return new HeldLock(this, path, Life);
    }

    /// <summary>Triggers a scheduled crash if one is due. Called before every change.</summary>
    internal void Changing()
    {
        if (CrashAfterOperations is not { } left) return;
        if (left > 0) CrashAfterOperations = left - 1;
        else throw new SimulatedCrashException();
    }

    /// <summary>Returns whether this sync is the one that is scheduled to fail.</summary>
    internal bool SyncFails()
    {
        if (FailSyncAfter is not { } left) return false;
        FailSyncAfter = left > 0 ? left - 1 : null;
        return left == 0;
    }

    internal IOException SyncFailed()
    {
        CountFault("sync failed");
        return new IOException("simulated: the disk failed to sync");
    }

    internal void CountSync() => Syncs++;

    internal DiskFullException Full(string path)
    {
        CountFault("no room");
        return new DiskFullException(path);
    }

    internal void CountFault(string what) => _faults[what] = _faults.GetValueOrDefault(what) + 1;

    /// <summary>Returns how many of the requested bytes a read returns.</summary>
    internal int Readable(int bytes)
    {
        if (bytes < 2 || ShortReads == 0 || !_reads.Chance(ShortReads)) return bytes;
        ShortReadsGiven++;
        return 1 + _reads.Next(bytes - 1);
    }

    SimDirectory Directory(string path) =>
        _directories.TryGetValue(DirectoryName(path), out var directory)
            ? directory
            : throw new DirectoryNotFoundException($"no such directory: {DirectoryName(path)}");

    static string DirectoryName(string path) => Normalize(Path.GetDirectoryName(path) ?? "");

    /// <summary>Windows accepts both separators, and <see cref="Path"/> returns backslashes there.</summary>
    static string Normalize(string path) => path.Replace(Path.DirectorySeparatorChar, '/');

    sealed class HeldLock(SimDisk disk, string path, int life) : IDisposable
    {
        public void Dispose()
        {
            if (disk.Life == life) disk._locks.Remove(Normalize(path));
        }
    }
}

/// <summary>The effect of a crash on pending changes. It is chosen at random for each crash, so that the extreme cases occur often.</summary>
enum CrashMode
{
    KeepAll,
    LoseAll,
    KeepPrefix,
    KeepAnySubset,
}

/// <summary>
/// The exception that is thrown when the simulated process dies during a disk operation. Only the simulated node's driver catches it.
/// </summary>
sealed class SimulatedCrashException() : Exception("simulated crash in the middle of a disk operation");
