namespace ActorCluster.Raft.Storage;

/// <summary>
/// Owns which files the log has: its segments, and a spare one whose space is reserved for the next. Creates, names and deletes them. What is
/// in them is up to <see cref="SegmentWriter"/>.
/// </summary>
sealed class SegmentFiles(IFileSystem files, string directory, NodeLogOptions options) : IDisposable
{
    const string UnfinishedExtension = ".new";
    const string DamagedExtension = ".damaged";

    /// <summary>The length of each segment, by its number.</summary>
    readonly SortedDictionary<ulong, long> _segments = [];

    readonly DeletedSegments _deleted = new();

    IStorageFile? _spare;
    volatile bool _isShortOfSpace;
    volatile bool _isNearlyOutOfSpace;
    long _reservedBytes;

    /// <summary>Bytes on disk, with the spare file. Safe from any thread.</summary>
    public long ReservedBytes => Volatile.Read(ref _reservedBytes);

    /// <summary>There is no spare file, for want of space. Safe from any thread.</summary>
    public bool IsShortOfSpace => _isShortOfSpace;

    /// <summary>There is no spare file, and the last segment is half full. Safe from any thread.</summary>
    public bool IsNearlyOutOfSpace => _isNearlyOutOfSpace;

    /// <summary>Bytes of all segments.</summary>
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

    /// <summary>Numbers of the segments in a directory, oldest first.</summary>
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

    /// <summary>The newest of the oldest segments that take so many bytes together.</summary>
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

    /// <summary>Takes over the segments that recovery has read, and deletes what was never finished and what is superseded.</summary>
    public void Adopt(LogRecovery recovery)
    {
        foreach (var (sequence, length) in recovery.Segments) _segments.Add(sequence, length);
        DeleteAll(UnfinishedExtension);
        files.SyncDirectory(directory);
        foreach (var sequence in recovery.Superseded) files.Delete(PathOf(sequence));
        if (recovery.Superseded.Count > 0) files.SyncDirectory(directory);
    }

    /// <summary>Opens a segment to go on in it.</summary>
    public IStorageFile Open(ulong sequence) => files.Open(PathOf(sequence), FileOpening.ReadWrite);

    /// <summary>The segment that is written to has this length.</summary>
    public void Measure(ulong sequence, IStorageFile file) => _segments[sequence] = file.Length;

    /// <summary>Reserves the space of the next segment, if there is any.</summary>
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

    /// <summary>A batch will end here in the last segment.</summary>
    public void NoteEnd(ulong segment, long end) => _isNearlyOutOfSpace = _isShortOfSpace && end > _segments[segment] / 2;

    /// <summary>Makes the spare file larger than it usually is. False: there is no room, and it is what it was.</summary>
    public bool CanReserve(long length)
    {
        if (_spare is null || length <= _spare.Length) return true; // TakeSpare will tell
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

    /// <summary>Gives the spare file away, to be filled and then named.</summary>
    /// <exception cref="DiskFullException">There is no room for one of this length; nothing was changed.</exception>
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

    /// <summary>The file that was the spare one becomes a segment, durably.</summary>
    public void Name(ulong sequence, IStorageFile file)
    {
        files.Rename(SparePath, PathOf(sequence));
        files.SyncDirectory(directory);
        _segments.Add(sequence, file.Length);
        CountBytes();
    }

    /// <summary>Deletes the segments before the one that is needed.</summary>
    public void Release(ulong needed)
    {
        while (_segments.Count > 1)
        {
            var (oldest, length) = _segments.First();
            if (oldest >= needed) break;
            if (length > DeletedSegments.StepBytes && !_isShortOfSpace) _deleted.Add(Open(oldest));
            files.Delete(PathOf(oldest));

            // One by one: a crash between two deletions must not leave a hole, which would read as a lost file.
            files.SyncDirectory(directory);
            _segments.Remove(oldest);
        }

        CountBytes();
    }

    /// <inheritdoc cref="DeletedSegments.Shrink"/>
    public void ShrinkDeleted(long writtenBytes) => _deleted.Shrink(writtenBytes);

    /// <summary>Nobody waits for the log: deleted segments give back all their room.</summary>
    public void FreeDeleted() => _deleted.FreeAll();

    /// <summary>Damaged segments from before this are given up: there are new ones to keep.</summary>
    public void DeletePutAside() => DeleteAll(DamagedExtension);

    /// <summary>Deletes the segments before one that stands alone. The damaged ones are kept under another name until the next damage.</summary>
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

    /// <summary>What was reserved in part is given back: others may need it more.</summary>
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
