namespace ActorCluster.Raft.Storage;

/// <summary>
/// Creates, renames and deletes the log's files: the segments, and a spare file that reserves space for the next segment. <see cref="SegmentWriter"/>
/// writes their contents.
/// </summary>
sealed class SegmentFiles(IFileSystem files, string directory, NodeLogOptions options) : IDisposable
{
    const string UnfinishedExtension = ".new";
    const string DamagedExtension = ".damaged";

    /// <summary>The length of each segment, by sequence number.</summary>
    readonly SortedDictionary<ulong, long> _segments = [];

    readonly DeletedSegments _deleted = new();

    (ulong Sequence, string Path) _checked = (0, "");
    IStorageFile? _spare;
    volatile bool _isShortOfSpace;
    volatile bool _isNearlyOutOfSpace;
    long _reservedBytes;

    /// <summary>Gets the size on disk, including the spare file. This property is thread-safe.</summary>
    public long ReservedBytes => Volatile.Read(ref _reservedBytes);

    /// <summary>Gets a value that indicates whether there is no spare file because the disk is full. This property is thread-safe.</summary>
    public bool IsShortOfSpace => _isShortOfSpace;

    /// <summary>Gets a value that indicates whether there is no spare file and the last segment is half full. This property is thread-safe.</summary>
    public bool IsNearlyOutOfSpace => _isNearlyOutOfSpace;

    /// <summary>Gets the total size of all segments.</summary>
    public long SegmentBytes
    {
        get
        {
            long sum = 0;
            foreach (var length in _segments.Values) sum += length;
            return sum;
        }
    }

    string SparePath => Path.Combine(directory, "spare" + UnfinishedExtension);

    /// <summary>Returns the sequence numbers of the segments in a directory, oldest first.</summary>
    public static List<ulong> In(IFileSystem files, string directory)
    {
        var sequences = new List<ulong>();
        foreach (var name in files.ListFiles(directory))
        {
            if (LogFormat.TryParseSegmentName(name, out var sequence)) sequences.Add(sequence);
        }

        return sequences;
    }

    public long LengthOf(ulong sequence) => _segments[sequence];

    /// <summary>Returns the segment at which the cumulative size, counted from the oldest segment, reaches the given number of bytes.</summary>
    public ulong NewestOfOldest(long bytes)
    {
        ulong newest = 0;
        foreach (var (sequence, length) in _segments)
        {
            newest = sequence;
            if ((bytes -= length) <= 0) break;
        }

        return newest;
    }

    /// <summary>Takes ownership of the segments that recovery has read, and deletes unfinished and superseded files.</summary>
    public void Adopt(LogRecovery recovery)
    {
        foreach (var (sequence, length) in recovery.Segments) _segments.Add(sequence, length);
        DeleteAll(UnfinishedExtension);
        files.SyncDirectory(directory);
        foreach (var sequence in recovery.Superseded) files.Delete(PathOf(sequence));
        if (recovery.Superseded.Count > 0) files.SyncDirectory(directory);
    }

    /// <summary>Opens an existing segment for writing.</summary>
    /// <summary>A file that has been deleted still accepts writes and syncs while it is open, but nothing can read them after a restart.</summary>
    /// <exception cref="FileDamagedException">The segment no longer has its name.</exception>
    public void ThrowIfDeleted(ulong sequence)
    {
        if (!files.IsOfSystem) return;
        if (_checked.Sequence != sequence) _checked = (sequence, PathOf(sequence));
        if (!files.FileExists(_checked.Path)) throw Deleted(directory);
    }

    public static FileDamagedException Deleted(string directory) => new(
        directory, "it was deleted or moved while the node was running. Put it back, or empty the data directory so that the node rejoins");

    public IStorageFile Open(ulong sequence) => files.Open(PathOf(sequence), FileOpening.ReadWrite);

    /// <summary>Records the length of the active segment.</summary>
    public void Measure(ulong sequence, IStorageFile file) => _segments[sequence] = file.Length;

    /// <summary>Reserves space for the next segment, if the disk has enough.</summary>
    public void Reserve()
    {
        if (_spare is not null) return;
        try
        {
            _spare = files.Open(SparePath, FileOpening.Create);
            _spare.Preallocate(options.SegmentBytes);
            _isShortOfSpace = _isNearlyOutOfSpace = false;
        }
        catch (DiskFullException) when (_deleted.Any)
        {
            DropSpare();
            _deleted.FreeAll();
            Reserve();
        }
        catch (DiskFullException)
        {
            DropSpare();
            _isShortOfSpace = true;
        }

        CountBytes();
    }

    /// <summary>Updates the low-space flag for a batch that will end at the given offset in the last segment.</summary>
    public void NoteEnd(ulong segment, long end) => _isNearlyOutOfSpace = _isShortOfSpace && end > _segments[segment] / 2;

    /// <summary>Tries to grow the spare file beyond its usual size. Returns false, and leaves the file unchanged, if there is no space.</summary>
    public bool CanReserve(long length)
    {
        if (_spare is null || length <= _spare.Length) return true; // TakeSpare reports any lack of space
        _deleted.FreeAll();
        var before = _spare.Length;
        try
        {
            _spare.Preallocate(length);
            return true;
        }
        catch (DiskFullException)
        {
            _spare.SetLength(before);
            return false;
        }
    }

    /// <summary>Returns the spare file, which the caller fills and then renames.</summary>
    /// <exception cref="DiskFullException">There is no space for a file of this length. Nothing was changed.</exception>
    public IStorageFile TakeSpare(long length)
    {
        if (_spare is null || length > _spare.Length) _deleted.FreeAll();
        try
        {
            var spare = _spare ?? files.Open(SparePath, FileOpening.Create);
            _spare = spare;
            spare.Preallocate(length);
            _spare = null;
            return spare;
        }
        catch (DiskFullException)
        {
            DropSpare();
            _isShortOfSpace = true;
            throw;
        }
    }

    /// <summary>Durably renames the former spare file to a segment.</summary>
    public void Name(ulong sequence, IStorageFile file)
    {
        files.Rename(SparePath, PathOf(sequence));
        files.SyncDirectory(directory);
        _segments.Add(sequence, file.Length);
        CountBytes();
    }

    /// <summary>Deletes the segments before the oldest one that is needed.</summary>
    public void Release(ulong needed)
    {
        while (_segments.Count > 1)
        {
            var (oldest, length) = _segments.First();
            if (oldest >= needed) break;
            if (length > DeletedSegments.StepBytes && !_isShortOfSpace) _deleted.Add(Open(oldest));
            files.Delete(PathOf(oldest));

            // Sync after each deletion. A crash between two deletions must not leave a gap, which recovery would report as a lost file.
            files.SyncDirectory(directory);
            _segments.Remove(oldest);
        }

        CountBytes();
    }

    /// <inheritdoc cref="DeletedSegments.Shrink"/>
    public void ShrinkDeleted(long writtenBytes) => _deleted.Shrink(writtenBytes);

    /// <summary>Frees all space of the deleted segments. Called when no write is waiting for the log.</summary>
    public void FreeDeleted() => _deleted.FreeAll();

    /// <summary>Deletes the previously quarantined segments, before newly damaged ones are quarantined.</summary>
    public void DeletePutAside() => DeleteAll(DamagedExtension);

    /// <summary>Deletes the segments before a standalone segment. Damaged segments are renamed instead, and kept until the next damage.</summary>
    public void Replace(ulong standsAlone, IEnumerable<LogDamage> damages)
    {
        var damaged = damages.Select(d => d.File).ToHashSet(StringComparer.Ordinal);
        foreach (var sequence in _segments.Keys.Where(s => s < standsAlone).ToList())
        {
            var path = PathOf(sequence);
            if (damaged.Contains(LogFormat.SegmentName(sequence))) files.Rename(path, path + DamagedExtension);
            else files.Delete(path);
            _segments.Remove(sequence);
        }

        files.SyncDirectory(directory);
        CountBytes();
    }

    public void Dispose()
    {
        _spare?.Dispose();
        _deleted.Dispose();
    }

    /// <summary>Deletes the spare file, so that a partial reservation does not hold space that other files may need.</summary>
    void DropSpare()
    {
        _spare?.Dispose();
        _spare = null;
        if (files.FileExists(SparePath)) files.Delete(SparePath);
    }

    void DeleteAll(string extension)
    {
        foreach (var name in files.ListFiles(directory))
        {
            if (name.EndsWith(extension, StringComparison.Ordinal)) files.Delete(Path.Combine(directory, name));
        }
    }

    void CountBytes() => Volatile.Write(ref _reservedBytes, SegmentBytes + (_spare is null ? 0 : options.SegmentBytes));

    string PathOf(ulong sequence) => Path.Combine(directory, LogFormat.SegmentName(sequence));
}
