using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// A preallocated file whose space goes to the writes that a node cannot do without when its disk is full: those of a start, of opening a snapshot,
/// and of a split or merge that has begun. Its content is never read. This class is thread-safe.
/// </summary>
/// <param name="files">The file system. Only that of the operating system has a reserve, because no other program can fill another one.</param>
/// <param name="directory">The data directory, which the caller has locked before the first use.</param>
/// <param name="time">The clock.</param>
sealed class DiskReserve(IFileSystem files, string directory, TimeProvider time) : IDisposable
{
    public const long UsualBytes = 16 * 1024 * 1024;

    const string FileName = "reserve";
    const long FirstStepBytes = 64 * 1024;

    static readonly TimeSpan RefillEvery = TimeSpan.FromSeconds(1);
    static readonly TimeSpan LongestHold = TimeSpan.FromMinutes(1);

    readonly Lock _gate = new();

    /// <summary>The additional space for the groups that are about to split or merge.</summary>
    readonly Dictionary<GroupId, (long Bytes, long Since)> _held = [];

    IStorageFile? _file;
    ITimer? _timer;
    int _users;
    int _isRefilling;
    bool _isClosed = !files.IsOfSystem;
    volatile bool _isShort;

    /// <summary>Gets whether the disk has no space for the whole reserve.</summary>
    public bool IsShort => _isShort;

    long WantedBytes => UsualBytes + _held.Values.Sum(held => held.Bytes);

    IStorageFile File => _file ??= Open();

    /// <summary>Fills the reserve, now and whenever space has been taken from it.</summary>
    /// <param name="fail">Receives an error of the disk.</param>
    public void Start(Action<Exception> fail)
    {
        if (!files.IsOfSystem) return;
        Refill();
        _timer = time.CreateTimer(_ => RefillOnTimer(fail), null, RefillEvery, RefillEvery);
    }

    /// <summary>Runs a write, and retries it with more and more of the reserve's space for as long as the disk is full.</summary>
    /// <param name="write">The write, which must be safe to retry.</param>
    /// <param name="keptBytes">The part of the reserve that this write must leave to others.</param>
    /// <exception cref="DiskFullException">The reserve did not suffice.</exception>
    public T Use<T>(Func<T> write, long keptBytes = 0)
    {
        Interlocked.Increment(ref _users);
        try
        {
            for (var step = FirstStepBytes; ; step *= 2)
            {
                try
                {
                    return write();
                }
                catch (DiskFullException)
                {
                    if (!TryRelease(step, keptBytes)) throw;
                }
            }
        }
        finally
        {
            Interlocked.Decrement(ref _users);
        }
    }

    /// <inheritdoc cref="Use{T}"/>
    public void Use(Action write) => Use(() =>
    {
        write();
        return true;
    });

    /// <summary>Enlarges the reserve for a group, until <see cref="EndHold"/> or for a minute. Returns false if the disk lacks the space.</summary>
    public bool TryHold(GroupId group, long bytes)
    {
        lock (_gate)
        {
            if (_isClosed) return true;
            _held[group] = (bytes, time.GetTimestamp());
            if (TryResize(WantedBytes)) return true;
            _held.Remove(group);
            return false;
        }
    }

    public void EndHold(GroupId group)
    {
        lock (_gate) _held.Remove(group);
    }

    public void Dispose()
    {
        _timer?.Dispose();
        lock (_gate)
        {
            _isClosed = true;
            _file?.Dispose();
        }
    }

    void RefillOnTimer(Action<Exception> fail)
    {
        // Timer callbacks can overlap, and a hung disk must not block one thread after another.
        if (Interlocked.Exchange(ref _isRefilling, 1) != 0) return;
        try
        {
            ThrowIfLogIsDeleted();
            Refill();
            Volatile.Write(ref _isRefilling, 0);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            fail(e);
        }
    }

    /// <summary>A sync notices this too, but an idle node would look healthy without its replicas.</summary>
    void ThrowIfLogIsDeleted()
    {
        var log = Path.Combine(directory, NodeStorage.LogDirectory);
        lock (_gate)
        {
            if (!_isClosed && !NodeLog.Exists(files, log)) throw SegmentFiles.Deleted(log);
        }
    }

    void Refill()
    {
        lock (_gate)
        {
            // A write that is running needs the space that was released for it.
            if (_isClosed || Volatile.Read(ref _users) > 0) return;
            foreach (var (group, held) in _held)
                if (time.GetElapsedTime(held.Since) >= LongestHold) _held.Remove(group);
            _isShort = !TryResize(WantedBytes) && (_file?.Length ?? 0) < UsualBytes;
        }
    }

    /// <summary>Takes all the missing space or none, so that the little that is free remains available to the log and the snapshots.</summary>
    bool TryResize(long bytes)
    {
        var before = 0L;
        try
        {
            before = File.Length;
            if (before < bytes) File.Preallocate(bytes);
            else if (before > bytes) File.SetLength(bytes);
            return true;
        }
        catch (DiskFullException)
        {
            _file?.SetLength(before);
            return false;
        }
    }

    bool TryRelease(long bytes, long keptBytes)
    {
        lock (_gate)
        {
            if (_isClosed || File.Length <= keptBytes) return false;
            File.SetLength(Math.Max(keptBytes, File.Length - bytes));
            File.Sync(); // A journaling file system reuses blocks only once their release is durable.
            return true;
        }
    }

    IStorageFile Open()
    {
        var path = Path.Combine(directory, FileName);
        return files.Open(path, files.FileExists(path) ? FileOpening.ReadWrite : FileOpening.Create);
    }
}
