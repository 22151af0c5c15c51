using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <param name="CongestedBytes">The queue size above which the writer reports that it is congested.</param>
/// <param name="MaxQueuedBytes">The capacity of the queue. The writer reports that it is full above half of this size.</param>
/// <param name="MaxBatchBytes">The maximum size of a batch passed to the log. A single larger write is passed alone.</param>
sealed record LogWriterOptions(
    long CongestedBytes = RaftLimits.CongestedBytes,
    long MaxQueuedBytes = RaftLimits.QueuedBytes,
    long MaxBatchBytes = RaftLimits.BatchBytes)
{
    /// <summary>
    /// The most that each group may submit after the writer reports that it is full. A group that exceeds the resulting queue bound violates an
    /// invariant, and the node stops.
    /// </summary>
    public long MostTakenBytes { get; init; } = RaftLimits.MostTakenBytes;

    /// <summary>
    /// The idle time after which the log is sealed, so that damage to its last batch can be distinguished from a torn tail. This is also the retry
    /// interval for a full disk.
    /// </summary>
    public TimeSpan Housekeeping { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The minimum interval between the starts of batches while batches contain more than one write. If it is zero, each batch starts as soon as
    /// possible.
    /// </summary>
    public TimeSpan SyncInterval { get; init; }
}

/// <summary>
/// Implements group commit. A dedicated thread (syncs block and must not starve the thread pool) takes all queued writes, appends them, syncs once,
/// and only then reports them as durable. The next batch accumulates during the sync. Under load, the writer also yields to runnable actors to
/// collect a batch as large as the recent ones. The first failure is fatal: nothing is retried, and nothing further is reported as durable.
/// </summary>
sealed class LogWriter : ILogWriter, IThreadPoolWorkItem, IDisposable
{
    /// <summary>The maximum number of times that a batch yields to other work.</summary>
    const int MaxYields = 4;

    /// <summary>How often a batch offers its processor to other threads.</summary>
    const int ProcessorYields = 2;

    readonly INodeLog _log;
    readonly TimeProvider _time;
    readonly LogWriterOptions _options;
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Thread _thread;
    readonly ITimer _housekeeping;
    readonly object _gate = new();
    readonly List<LogWrite> _batch = [];

    /// <summary>The groups that have submitted writes. The queue must have capacity for the entries that each of them may have accepted.</summary>
    readonly HashSet<GroupId> _groups = [];
    List<Pending> _queue = [];
    List<Pending> _taken = [];
    long _queuedBytes;

    /// <summary>
    /// The time of the log's last append or sync, or the time at which the queue became nonempty. It is set before <see cref="_queuedBytes"/> rises
    /// from 0.
    /// </summary>
    long _progressAt;
    volatile bool _stopping;
    bool _unsealed;
    bool _runHousekeeping;
    (IReadOnlySet<GroupId> Current, TaskCompletionSource<bool> Result)? _purge;

    /// <summary>The request that the writer's thread has taken.</summary>
    (IReadOnlySet<GroupId> Current, TaskCompletionSource<bool> Result)? _purging;
    long _batches;
    long _batchesAtLastTick;

    /// <summary>The number of writes in each of the last two batches.</summary>
    int _lastWrites;

    int _writesBefore;

    /// <summary>The time at which the last batch started.</summary>
    long _batchAt;

    /// <summary>The part of the last <see cref="YieldProcessor"/> that no batch has accounted for yet.</summary>
    TimeSpan _yieldDebt;

    volatile bool _isResting;

    // The state of a batch that is yielding (see Gather).
    bool _steppedBack;
    bool _isQueued;
    int _expectedWrites;
    int _writesSeen;
    int _stepsBack;

    /// <summary>Starts the writer thread. The writer takes ownership of the log and disposes it.</summary>
    /// <param name="log">The log.</param>
    /// <param name="options">The limits and intervals.</param>
    /// <param name="time">Drives the housekeeping timer. If null, the system clock is used.</param>
    public LogWriter(INodeLog log, LogWriterOptions? options = null, TimeProvider? time = null)
    {
        _log = log;
        _time = time ?? TimeProvider.System;
        _options = options ?? new LogWriterOptions();
        RaftLimits.Check(_options);
        // Observe the failure, so that it does not count as unobserved if no caller awaits it.
        _ = _failed.Task.ContinueWith(
            static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        _thread = new Thread(Run) { IsBackground = true, Name = "log writer" };
        _thread.Start();
        _housekeeping = _time.CreateTimer(
            static writer => ((LogWriter)writer!).RequestHousekeeping(), this, _options.Housekeeping, _options.Housekeeping);
    }

    public event Action<GroupId>? SnapshotWanted;

    public Task Failed => _failed.Task;

    public bool IsCongested => QueuedBytes > _options.CongestedBytes;

    public bool IsShortOfSpace => _log.IsShortOfSpace;

    public bool IsNearlyOutOfSpace => _log.IsNearlyOutOfSpace;

    /// <summary>
    /// Gets a value that indicates whether the queue exceeds half of its capacity. The other half holds the entries that groups have already
    /// accepted.
    /// </summary>
    public bool IsFull => QueuedBytes > _options.MaxQueuedBytes / 2;

    /// <summary>Gets the number of bytes that were submitted and are not durable yet.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    public TimeSpan StalledFor => QueuedBytes == 0 ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _progressAt));

    /// <summary>Gets the maximum time for which a batch yields, regardless of the state of the thread pool.</summary>
    internal TimeSpan MostGathering { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Gets the action that queues a work item behind the runnable actors.</summary>
    internal Action<IThreadPoolWorkItem> QueueBehindOthers { get; init; } = static work =>
        ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>Gets the action that lets the runnable threads of any process use this thread's processor.</summary>
    internal Action OfferProcessor { get; init; } = static () => Thread.Yield();

    /// <summary>Gets a value that indicates whether the writer is waiting for <see cref="LogWriterOptions.SyncInterval"/> to elapse.</summary>
    internal bool IsResting => _isResting;

    /// <summary>Gets the number of syncs so far that covered at least one write.</summary>
    public long Batches => Volatile.Read(ref _batches);

    public void Submit(LogWrite write, Action onDurable)
    {
        var bytes = BatchEncoder.SizeBound(write);
        lock (_gate)
        {
            if (_failed.Task.IsCompleted || _stopping) return; // The write is never reported as durable; Failed has the cause.
            _groups.Add(write.Group);
            var queued = _queuedBytes + bytes;
            var limit = RaftLimits.QueueBound(_options, _groups.Count);
            Invariant.Check(
                queued <= limit,
                $"the log writer's queue would hold {queued} bytes, but the limit for {_groups.Count} groups is {limit}: "
                    + $"proposals were not throttled");
            if (_queuedBytes == 0) NoteProgress();
            Volatile.Write(ref _queuedBytes, queued);
            _queue.Add(new Pending(write, onDurable, bytes));
            if (_isResting ? queued >= _options.MaxBatchBytes : _queue.Count == 1) Monitor.Pulse(_gate);
        }
    }

    public Task<bool> TryPurgeAsync(IReadOnlySet<GroupId> current)
    {
        lock (_gate)
        {
            _purge = (current, new TaskCompletionSource<bool>(TaskCreationOptions.RunContinuationsAsynchronously));
            Monitor.PulseAll(_gate);
            return _purge.Value.Result.Task;
        }
    }

    /// <summary>Makes the queued writes durable, seals the log and stops the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_stopping) return;
            _stopping = true;
            Monitor.PulseAll(_gate);
        }
        _housekeeping.Dispose();
        Invariant.Check(
            Thread.CurrentThread != _thread,
            "the log writer must not be disposed from a completion callback, which runs on the writer's thread");
        _thread.Join();
    }

    void Run()
    {
        try
        {
            while (TakeQueue(out var keepHouse))
            {
                if (_taken.Count > 0) WriteTaken();
                if (keepHouse) RunHousekeeping();
                Purge();
            }

            _log.Seal();
        }
        catch (Exception e)
        {
            // The failure is unrecoverable, because the disk may hold any part of the batch.
            Fail(e);
        }
        finally
        {
            _log.Dispose();
        }
    }

    /// <summary>Waits for writes or for housekeeping. Returns false if there is no work and the writer is stopping.</summary>
    bool TakeQueue(out bool keepHouse)
    {
        lock (_gate)
        {
            var hasRested = Rest();
            while (_queue.Count == 0 && !_runHousekeeping && _purge is null)
            {
                keepHouse = false;
                if (_stopping) return false;
                Monitor.Wait(_gate);
            }

            if (!hasRested)
            {
                Gather();
                YieldProcessor();
            }

            _batchAt = _time.GetTimestamp();
            (_queue, _taken) = (_taken, _queue);
            (_purging, _purge) = (_purge, null);
            keepHouse = _runHousekeeping;
            _runHousekeeping = false;
            return true;
        }
    }

    /// <summary>
    /// Waits for the sync interval, so that more writes share a batch. Writes that arrive one by one each cost a sync and everything that follows it:
    /// acknowledgments, their frames and thread wake-ups. There is no wait for a single writer, which has nothing to share with, or for a full batch.
    /// </summary>
    /// <returns>Whether the writer waited.</returns>
    bool Rest()
    {
        if (Math.Max(_lastWrites, _writesBefore) <= 1) return false;
        while (!_stopping && _queuedBytes < _options.MaxBatchBytes && _options.SyncInterval - _time.GetElapsedTime(_batchAt) is { Ticks: > 0 } left)
        {
            _isResting = true;
            Monitor.Wait(_gate, (int)Math.Ceiling(left.TotalMilliseconds));
        }

        var hasRested = _isResting;
        _isResting = false;
        return hasRested;
    }

    /// <summary>
    /// Yields to runnable actors for as long as they add writes. As many writes as in a recent batch are likely to arrive again at about the same
    /// time, each from a different group. Yielding costs no time if no actor is runnable. A single writer never waits, because batches of one write
    /// predict no further writes. A blocked thread pool, perhaps blocked by callers that are waiting for this log, delays the writer once, by
    /// <see cref="MostGathering"/>.
    /// </summary>
    void Gather()
    {
        _expectedWrites = Math.Max(_lastWrites, _writesBefore);
        if (_expectedWrites <= 1 || _queue.Count == 0 || _queue.Count >= _expectedWrites || _isQueued || _stopping) return;
        (_steppedBack, _isQueued, _writesSeen, _stepsBack) = (true, true, _queue.Count, 1);
        var began = _time.GetTimestamp();
        QueueBehindOthers(this);
        while (_steppedBack && !_stopping && _time.GetElapsedTime(began) < MostGathering && Monitor.Wait(_gate, MostGathering)) continue;
        _steppedBack = false;
    }

    /// <summary>
    /// Lets other threads run first if all processors are busy, because a sync is then worth sharing. The operating system would prefer this thread,
    /// which has just woken. Threads that compute can keep the processor for long, so the next batches do not yield until the delay averages at
    /// most <see cref="MostGathering"/>.
    /// </summary>
    void YieldProcessor()
    {
        _yieldDebt -= MostGathering;
        if (_yieldDebt > TimeSpan.Zero) return;
        _yieldDebt = TimeSpan.Zero;
        if (_expectedWrites <= 1 || _queue.Count == 0 || _queuedBytes >= _options.MaxBatchBytes || _stopping) return;

        var began = _time.GetTimestamp();
        Monitor.Exit(_gate);
        for (var i = 0; i < ProcessorYields; i++) OfferProcessor();
        Monitor.Enter(_gate);
        _yieldDebt = _time.GetElapsedTime(began);
    }

    /// <summary>Runs after the previously runnable actors, and either wakes the writer or yields again.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            if (!_steppedBack || _queue.Count >= _expectedWrites || _queue.Count == _writesSeen || _stepsBack == MaxYields)
            {
                (_steppedBack, _isQueued) = (false, false);
                Monitor.PulseAll(_gate);
                return;
            }

            _writesSeen = _queue.Count;
            _stepsBack++;
        }

        QueueBehindOthers(this);
    }

    void RequestHousekeeping()
    {
        lock (_gate)
        {
            var idle = _batches == _batchesAtLastTick && _queue.Count == 0;
            _batchesAtLastTick = _batches;
            if (!_log.IsShortOfSpace && !(idle && _unsealed)) return;
            _runHousekeeping = true;
            Monitor.PulseAll(_gate);
        }
    }

    void RunHousekeeping()
    {
        if (_log.IsShortOfSpace) _log.Reserve();
        lock (_gate)
        {
            if (!_unsealed || _queue.Count > 0) return;
            _unsealed = false;
        }

        _log.Seal();
    }

    void Purge()
    {
        if (_purging is not var (current, result)) return;
        _purging = null;
        var isPurged = _log.TryPurge(current);
        lock (_gate) _unsealed |= isPurged;
        result.SetResult(isPurged);
    }

    void WriteTaken()
    {
        long bytes = 0;
        long batchBytes = 0;
        foreach (var pending in _taken)
        {
            if (_batch.Count > 0 && batchBytes + pending.Bytes > _options.MaxBatchBytes)
            {
                AppendBatch();
                batchBytes = 0;
            }
            _batch.Add(pending.Write);
            batchBytes += pending.Bytes;
            bytes += pending.Bytes;
        }
        AppendBatch();
        _log.Sync();
        NoteProgress();
        (_lastWrites, _writesBefore) = (_taken.Count, _lastWrites);

        // The batch is now durable.
        lock (_gate)
        {
            Volatile.Write(ref _queuedBytes, _queuedBytes - bytes);
            Volatile.Write(ref _batches, _batches + 1);
            _unsealed = true;
        }

        foreach (var pending in _taken) pending.OnDurable();
        _taken.Clear();
        foreach (var group in _log.TakeLaggards()) SnapshotWanted?.Invoke(group);
    }

    /// <summary>
    /// Appends the batch, and waits while even the reserved space is exhausted. Nothing is acknowledged in the meantime, and a leader whose writes
    /// are stalled steps down.
    /// </summary>
    void AppendBatch()
    {
        while (true)
        {
            try
            {
                _log.Append(_batch);
                NoteProgress();
                _batch.Clear();
                return;
            }
            catch (DiskFullException)
            {
                lock (_gate)
                {
                    if (_stopping) throw;
                    _runHousekeeping = false;
                    while (!_runHousekeeping && !_stopping) Monitor.Wait(_gate);
                }
            }
        }
    }

    void NoteProgress() => Volatile.Write(ref _progressAt, _time.GetTimestamp());

    void Fail(Exception e)
    {
        lock (_gate)
        {
            _queue.Clear();
            _taken.Clear();
            _failed.TrySetException(new IOException("The node's log failed: " + e.Message, e));
        }
    }

    readonly record struct Pending(LogWrite Write, Action OnDurable, long Bytes);
}
