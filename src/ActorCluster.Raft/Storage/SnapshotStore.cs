using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Snapshots;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Stores snapshots as files in one directory (format: <see cref="SnapshotFormat"/>). Different groups can use it concurrently, but each group must
/// run only one save at a time.
/// </summary>
sealed partial class SnapshotStore : ISnapshotStore
{
    internal const string DoubtedExtension = ".doubted";

    const string UnfinishedExtension = ".new";
    const string DamagedExtension = ".damaged";
    const string DivergedExtension = ".diverged";
    const string HealedExtension = ".healed";

    readonly IFileSystem _files;
    readonly string _directory;
    readonly object _gate = new();
    readonly SortedDictionary<GroupId, (ulong Index, ulong Term)> _newest = [];

    /// <summary>Opens the directory, creating it if needed, and removes the unfinished and superseded files that crashes left behind.</summary>
    public SnapshotStore(IFileSystem files, string directory)
    {
        _files = files;
        _directory = directory;
        files.CreateDirectory(directory);
        FinishReplacements();
        var leftovers = new List<string>();
        foreach (var name in files.ListFiles(directory))
        {
            if (name.EndsWith(UnfinishedExtension, StringComparison.Ordinal)) leftovers.Add(name);
            if (!SnapshotFormat.TryParseFileName(name, out var group, out var index, out var term)) continue;
            // Names are in ordinal order, so a later name of the same group is a newer snapshot.
            if (_newest.TryGetValue(group, out var older)) leftovers.Add(SnapshotFormat.FileName(group, older.Index, older.Term));
            _newest[group] = (index, term);
        }
        // A visible name may not be durable yet. Sync it before relying on it and before deleting the files that it supersedes.
        if (_newest.Count > 0 || leftovers.Count > 0) files.SyncDirectory(directory);
        foreach (var name in leftovers) files.Delete(Path.Combine(directory, name));
        if (leftovers.Count > 0) files.SyncDirectory(directory);
        DeleteLooseFiles();
    }

    /// <summary>
    /// Gets or sets the function that combines a snapshot's content and its accompanying files into one stream. The component that creates file-based
    /// state machines sets it. Once open, the stream does not depend on the files' names.
    /// </summary>
    public Func<GroupId, Stream, SnapshotFolders, Stream>? Whole { get; set; }

    /// <summary>Gets or sets the inverse of <see cref="Whole"/>, which returns null for a group whose state has no files on this node.</summary>
    public Func<GroupId, ISnapshotUnpacker?>? Unpacker { get; set; }

    /// <summary>
    /// Gets or sets the action that has the storage engine verify a folder of a snapshot by its own checksums. It throws
    /// <see cref="FilesDamagedException"/>. Only the engine can find damage that a table had before the store computed its checksum.
    /// </summary>
    internal Action<string>? VerifyFolder { get; set; }

    /// <summary>Gets or sets the space for opening row files on a full disk, which takes a directory of links.</summary>
    internal DiskReserve? Reserve { get; set; }

    /// <summary>Gets the groups that have a snapshot, ordered by id.</summary>
    public IReadOnlyList<GroupId> Groups
    {
        get
        {
            lock (_gate) return [.. _newest.Keys];
        }
    }

    /// <inheritdoc/>
    public ISnapshotUnpacker? BeginUnpacking(GroupId group) => Unpacker?.Invoke(group);

    /// <exception cref="DiskFullException">The disk is full. The previous snapshot is intact.</exception>
    public SnapshotMeta Save(GroupId group, SnapshotMeta meta, Action<Stream> write) => Save(group, meta, write, inFiles: null);

    /// <exception cref="DiskFullException">The disk is full. The previous snapshot is intact.</exception>
    public SnapshotMeta Save(GroupId group, SnapshotMeta meta, IStateSnapshot state) => Save(group, meta, state.WriteTo, state as IStateInFiles);

    /// <summary>
    /// Saves a snapshot, which exists once its file has its final name. The directory of accompanying files becomes durable before that file and is
    /// deleted after it.
    /// </summary>
    SnapshotMeta Save(GroupId group, SnapshotMeta meta, Action<Stream> write, IStateInFiles? inFiles)
    {
        (ulong Index, ulong Term)? older = null;
        lock (_gate)
        {
            if (_newest.TryGetValue(group, out var found)) older = found;
        }
        Invariant.Check(older is null || meta.Index >= older.Value.Index, $"group {group}: snapshot {meta.Index} is older than {older?.Index}");
        if (inFiles is not null && older == (meta.Index, meta.Term)) return Replace(group, meta, inFiles);

        var path = PathOf(group, meta.Index, meta.Term);
        var before = older is { } last ? PathOf(group, last.Index, last.Term) : null;
        var saved = WriteUnfinished(path, group, meta, write, inFiles, SnapshotFiles.DirectoryOf(path), before);
        RenameDurably(path + UnfinishedExtension, path);

        lock (_gate) _newest[group] = (meta.Index, meta.Term);
        if (before is not null && before != path) DeleteFile(before);
        if (before == path && inFiles is null) DeleteFiles(SnapshotFiles.DirectoryOf(path)); // The rows have moved to memory.
        return saved;
    }

    /// <summary>Writes a snapshot's file under its temporary name, and its accompanying files.</summary>
    /// <param name="path">The final path of the snapshot file.</param>
    /// <param name="group">The group that the state belongs to.</param>
    /// <param name="meta">The snapshot's metadata.</param>
    /// <param name="write">Writes the content of a state without files.</param>
    /// <param name="inFiles">The state if it has files; otherwise, null.</param>
    /// <param name="directory">The directory for those files.</param>
    /// <param name="before">The path of the previous snapshot.</param>
    SnapshotMeta WriteUnfinished(
        string path, GroupId group, SnapshotMeta meta, Action<Stream> write, IStateInFiles? inFiles, string directory, string? before)
    {
        path += UnfinishedExtension;
        try
        {
            if (inFiles is null) return WriteFile(path, group, meta, write);
            DeleteFiles(directory); // left by a damaged snapshot that was quarantined
            _files.CreateDirectory(directory);
            var shared = inFiles.Parent is { } parent ? NewestPath(parent) : before;
            var known = shared is null ? [] : SnapshotFiles.EntriesOf(_files, shared);
            long Seal() => SnapshotFiles.Seal(_files, directory, known, readsTables: !inFiles.SharesFiles);
            return WriteFile(path, group, meta, output => inFiles.Save(output, directory), Seal);
        }
        catch (DiskFullException)
        {
            // Nothing depends on the unfinished snapshot, and the log needs the space.
            if (_files.FileExists(path)) _files.Delete(path);
            if (inFiles is not null) DeleteFiles(directory);
            throw;
        }
    }

    /// <param name="path">The path of the snapshot file.</param>
    /// <param name="group">The group that the state belongs to.</param>
    /// <param name="meta">The snapshot's metadata.</param>
    /// <param name="write">Writes the content and the accompanying files.</param>
    /// <param name="seal">Makes the accompanying files durable and returns their size, or is null if there are none.</param>
    SnapshotMeta WriteFile(string path, GroupId group, SnapshotMeta meta, Action<Stream> write, Func<long>? seal = null)
    {
        var saved = meta.Clone();
        using var file = _files.Open(path, FileOpening.Create);
        var contentStart = SnapshotFormat.ContentStart(meta);
        using var stream = new SnapshotWriteStream(file, group, meta, contentStart);
        write(stream);
        saved.SizeBytes = (ulong)stream.Complete();
        saved.FilesBytes = (ulong)(seal?.Invoke() ?? 0);
        file.Write(0, SnapshotFormat.Header(group, saved, contentStart));
        file.Sync();
        return saved;
    }

    /// <exception cref="SnapshotDamagedException">
    /// The latest snapshot exists, but its header is unreadable. There is no fallback to an older snapshot, because the log before the latest one may
    /// have been deleted.
    /// </exception>
    public SnapshotMeta? Newest(GroupId group)
    {
        (ulong Index, ulong Term) newest;
        lock (_gate)
        {
            if (!_newest.TryGetValue(group, out newest)) return null;
        }
        var path = PathOf(group, newest.Index, newest.Term);
        using var unchanged = ReplacementLock(group).EnterScope();
        using var file = _files.Open(path, FileOpening.Read);
        var meta = Checked(SnapshotFormat.ReadHeader(file, path, group).Meta, newest, path, group);
        if (meta.FilesBytes > 0) SnapshotFiles.Check(_files, path, group, content: false, meta.FilesBytes);
        return meta;
    }

    public Stream Open(GroupId group, SnapshotMeta meta)
    {
        var path = PathOf(group, meta.Index, meta.Term);
        if (!_files.FileExists(path)) throw new SnapshotDamagedException(path, group, "the file is missing");
        var file = _files.Open(path, FileOpening.Read);
        try
        {
            var (found, contentStart) = SnapshotFormat.ReadHeader(file, path, group);
            Checked(found, (meta.Index, meta.Term), path, group);
            return new SnapshotReadStream(file, path, group, found, contentStart);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public Stream OpenWhole(GroupId group, SnapshotMeta meta) => WithReserve(() => OpenWholeOnce(group, meta));

    public Action Prepare(GroupId group, SnapshotMeta meta, IStateMachine machine)
    {
        if (IsDoubted(group)) Verify(group);
        return WithReserve(() => PrepareOnce(group, meta, machine));
    }

    T WithReserve<T>(Func<T> open) => Reserve is { } reserve ? reserve.Use(open) : open();

    Stream OpenWholeOnce(GroupId group, SnapshotMeta meta)
    {
        using var unchanged = ReplacementLock(group).EnterScope();
        if (meta.FilesBytes == 0 && Newest(group) is { FilesBytes: > 0 } now && now.Index == meta.Index)
            throw new IOException($"snapshot {meta.Index} of group {group} has been replaced by one with files");
        var content = Open(group, meta);
        if (meta.FilesBytes == 0) return content;
        try
        {
            return MakeWhole(group, content, SnapshotFiles.Check(_files, PathOf(group, meta.Index, meta.Term), group, content: false));
        }
        catch
        {
            content.Dispose();
            throw;
        }
    }

    Action PrepareOnce(GroupId group, SnapshotMeta meta, IStateMachine machine)
    {
        using var content = Open(group, meta);
        if (meta.FilesBytes == 0) return machine.Prepare(content);
        var path = PathOf(group, meta.Index, meta.Term);
        var folders = SnapshotFiles.Check(_files, path, group, content: false);
        try
        {
            if (machine.Prepare(content, folders) is { } become) return become;
            using var whole = MakeWhole(group, content, folders);
            return machine.Prepare(whole);
        }
        catch (FilesDamagedException e)
        {
            throw new SnapshotDamagedException(path, group, e.Message);
        }
    }

    Stream MakeWhole(GroupId group, Stream content, SnapshotFolders folders) =>
        (Whole ?? throw new InvalidOperationException($"no reader is configured for the snapshot files in '{folders.Directory}'"))(
            group, content, folders);

    public void Doubt(GroupId group)
    {
        if (NewestPath(group) is not { } path) return;
        _files.Open(path + DoubtedExtension, FileOpening.Create).Dispose();
        _files.SyncDirectory(_directory);
    }

    /// <summary>Returns whether <see cref="Doubt"/> was called and the snapshot has not been verified since.</summary>
    public bool IsDoubted(GroupId group) => NewestPath(group) is { } path && _files.FileExists(path + DoubtedExtension);

    /// <summary>Verifies the whole latest snapshot of a group.</summary>
    /// <returns>The snapshot's metadata, or null if there is no snapshot.</returns>
    /// <exception cref="SnapshotDamagedException">Part of the snapshot is unreadable.</exception>
    public SnapshotMeta? Verify(GroupId group)
    {
        if (Newest(group) is not { } meta) return null;
        var path = PathOf(group, meta.Index, meta.Term);
        var sound = SnapshotFormat.Verify(_files, path, group);
        if (!_files.FileExists(path + DoubtedExtension)) return sound;
        if (meta.FilesBytes > 0)
        {
            if (VerifyFolder is not { } verify) return sound; // The doubt remains until the engine is open, and Prepare then resolves it.
            var directory = SnapshotFiles.DirectoryOf(path);
            try
            {
                foreach (var folder in _files.ListDirectories(directory)) verify(Path.Combine(directory, folder));
            }
            catch (FilesDamagedException e)
            {
                throw new SnapshotDamagedException(path, group, e.Reason);
            }
        }

        _files.Delete(path + DoubtedExtension);
        return sound;
    }

    public void PutAside(GroupId group)
    {
        (ulong Index, ulong Term) newest;
        lock (_gate)
        {
            if (!_newest.Remove(group, out newest)) return;
        }
        var path = PathOf(group, newest.Index, newest.Term);
        _files.Rename(path, path + DamagedExtension);
        if (_files.FileExists(path + DoubtedExtension)) _files.Delete(path + DoubtedExtension);
        _files.SyncDirectory(_directory);
    }

    public void Delete(GroupId group)
    {
        if (IsMarkedDiverged(group)) UnmarkDiverged(group); // a replica that rejoins starts with a fresh state
        (ulong Index, ulong Term) newest;
        lock (_gate)
        {
            if (!_newest.Remove(group, out newest)) return;
        }
        DeleteFile(PathOf(group, newest.Index, newest.Term));
        _files.SyncDirectory(_directory);
    }

    /// <summary>
    /// Deletes a snapshot's file and then its directory. A directory without its file is a harmless leftover, whereas a file without its directory
    /// would count as damage.
    /// </summary>
    void DeleteFile(string path)
    {
        _files.Delete(path);
        if (_files.FileExists(path + DoubtedExtension)) _files.Delete(path + DoubtedExtension);
        var directory = SnapshotFiles.DirectoryOf(path);
        if (!HasFiles(directory)) return;
        _files.SyncDirectory(_directory);
        DeleteFiles(directory);
    }

    void DeleteFiles(string directory)
    {
        if (HasFiles(directory)) _files.DeleteDirectory(directory);
    }

    bool HasFiles(string directory) => _files.ListFiles(directory).Count > 0 || _files.ListDirectories(directory).Count > 0;

    /// <summary>Deletes the directories that belong to neither a valid nor a quarantined snapshot.</summary>
    void DeleteLooseFiles()
    {
        foreach (var name in _files.ListDirectories(_directory).Where(n => n.EndsWith(SnapshotFiles.Extension, StringComparison.Ordinal)))
        {
            var snapshot = Path.Combine(_directory, name[..^SnapshotFiles.Extension.Length]);
            if (!_files.FileExists(snapshot) && !_files.FileExists(snapshot + DamagedExtension))
                _files.DeleteDirectory(Path.Combine(_directory, name));
        }
    }

    /// <summary>Destroys the states that are kept for diagnosis. That of a diverged replica is emptied, because its name is the marker.</summary>
    public void PurgeKeptStates()
    {
        foreach (var path in _files.ListFiles(_directory).Select(name => Path.Combine(_directory, name)))
        {
            if (path.EndsWith(DivergedExtension, StringComparison.Ordinal))
            {
                using var marker = _files.Open(path, FileOpening.ReadWrite);
                marker.SetLength(0);
                marker.Sync();
            }
            else if (path.EndsWith(DamagedExtension, StringComparison.Ordinal))
            {
                // A later snapshot of the same index has taken over the directory.
                var snapshot = path[..^DamagedExtension.Length];
                if (!_files.FileExists(snapshot + UnfinishedExtension) && !_files.FileExists(snapshot))
                    DeleteFiles(SnapshotFiles.DirectoryOf(snapshot));
                _files.Delete(path);
            }
            else if (path.EndsWith(HealedExtension, StringComparison.Ordinal))
            {
                _files.Delete(path);
            }
        }

        _files.SyncDirectory(_directory);
    }

    public void MarkDiverged(GroupId group, SnapshotMeta meta, Action<Stream> write)
    {
        var path = PathOf(group, meta.Index, meta.Term) + DivergedExtension;
        try
        {
            WriteFile(path + UnfinishedExtension, group, meta, write);
        }
        catch (DiskFullException)
        {
            if (_files.FileExists(path + UnfinishedExtension)) _files.Delete(path + UnfinishedExtension);
            throw;
        }

        // Make the new marker durable before deleting the old one, so that the replica is never unmarked.
        _files.Rename(path + UnfinishedExtension, path);
        _files.SyncDirectory(_directory);
        foreach (var older in Kept(group, DivergedExtension))
        {
            if (older != path) _files.Delete(older);
        }
    }

    public bool IsMarkedDiverged(GroupId group) => Kept(group, DivergedExtension).Any();

    public void UnmarkDiverged(GroupId group)
    {
        foreach (var path in Kept(group, DivergedExtension))
        {
            foreach (var older in Kept(group, HealedExtension)) _files.Delete(older);
            _files.Rename(path, path[..^DivergedExtension.Length] + HealedExtension);
        }

        _files.SyncDirectory(_directory);
    }

    /// <summary>Returns the group that a file name marks as diverged, or null if the file is not a divergence marker.</summary>
    internal static GroupId? MarkedBy(string fileName) =>
        fileName.EndsWith(DivergedExtension, StringComparison.Ordinal)
            && SnapshotFormat.TryParseFileName(fileName[..^DivergedExtension.Length], out var group, out _, out _)
            ? group
            : null;

    List<string> Kept(GroupId group, string extension) =>
    [
        .. _files.ListFiles(_directory)
            .Where(n => n.EndsWith(extension, StringComparison.Ordinal)
                && SnapshotFormat.TryParseFileName(n[..^extension.Length], out var of, out _, out _) && of == group)
            .Select(n => Path.Combine(_directory, n)),
    ];

    static SnapshotMeta Checked(SnapshotMeta meta, (ulong Index, ulong Term) expected, string path, GroupId group) =>
        (meta.Index, meta.Term) == expected
            ? meta
            : throw new SnapshotDamagedException(path, group, $"the header specifies index {meta.Index} of term {meta.Term}");

    string? NewestPath(GroupId group)
    {
        lock (_gate) return _newest.TryGetValue(group, out var newest) ? PathOf(group, newest.Index, newest.Term) : null;
    }

    string PathOf(GroupId group, ulong index, ulong term) => Path.Combine(_directory, SnapshotFormat.FileName(group, index, term));
}
