using ActorCluster.Protocol;

namespace ActorCluster.Raft.Storage;

/// <param name="CongestedBytes">Queued bytes from which on the writer says that it is congested.</param>
/// <param name="MaxQueuedBytes">From half of it on the writer says that it is full.</param>
/// <param name="MaxBatchBytes">Largest batch handed to the log at once; a single larger write still goes in alone.</param>
public sealed record LogWriterOptions(
    long CongestedBytes = RaftLimits.CongestedBytes,
    long MaxQueuedBytes = RaftLimits.QueuedBytes,
    long MaxBatchBytes = RaftLimits.BatchBytes)
{
    /// <summary>What each group may hand in after the writer said that it is full. One that ignores that has broken its bound: the node stops.</summary>
    public long MostTakenBytes { get; init; } = RaftLimits.MostTakenBytes;

    /// <summary>
    /// After so long without a write the log is sealed: from then on damage of its last batch can be told from a torn tail. And so often a
    /// full disk is tried again.
    /// </summary>
    public TimeSpan Housekeeping { get; init; } = TimeSpan.FromSeconds(1);

    /// <summary>While batches have more than one write, they begin at least so far apart. Zero: each begins as soon as it can.</summary>
    public TimeSpan SyncInterval { get; init; }
}

/// <summary>
/// Group commit: one thread of its own (syncs block, and must not starve the pool) takes everything that the groups have
/// queued, appends it, syncs once, and only then reports all of it durable. While it syncs, the next batch gathers; under load it
/// also lets actors go first that are ready to run, for a batch as large as the last ones.
/// The first failure is final: nothing is retried, and nothing is reported durable any more.
/// </summary>
public sealed class LogWriter : ILogWriter, IThreadPoolWorkItem, IDisposable
{
    /// <summary>How often a batch steps back behind others at the most.</summary>
    const int MostStepsBack = 4;

    readonly INodeLog _log;
    readonly TimeProvider _time;
    readonly LogWriterOptions _options;
    readonly TaskCompletionSource _failed = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly Thread _thread;
    readonly ITimer _housekeeping;
    readonly object _gate = new();
    readonly List<LogWrite> _batch = [];

    /// <summary>Groups that have written: each may have taken something that the queue must hold.</summary>
    readonly HashSet<GroupId> _groups = [];
    List<Pending> _queue = [];
    List<Pending> _taken = [];
    long _queuedBytes;

    /// <summary>When the log last took a batch or synced, or since when there is something to write. Set before <see cref="_queuedBytes"/> rises from 0.</summary>
    long _progressAt;
    volatile bool _stopping;
    bool _unsealed;
    bool _keepHouse;
    long _batches;
    long _batchesAtLastTick;

    /// <summary>Writes of the last two batches.</summary>
    int _lastWrites;

    int _writesBefore;

    /// <summary>When the last batch began.</summary>
    long _batchAt;

    volatile bool _isResting;

    // Of the batch that steps back (see Gather).
    bool _steppedBack;
    bool _isQueued;
    int _expectedWrites;
    int _writesSeen;
    int _stepsBack;

    /// <summary>Starts the thread. The log belongs to the writer from here on, and is disposed with it.</summary>
    /// <param name="log">The log.</param>
    /// <param name="options">Bounds.</param>
    /// <param name="time">Drives the housekeeping; the system's when null.</param>
    public LogWriter(INodeLog log, LogWriterOptions? options = null, TimeProvider? time = null)
    {
        _log = log;
        _time = time ?? TimeProvider.System;
        _options = options ?? new LogWriterOptions();
        RaftLimits.Check(_options);
        // Nobody has to await the failure for it not to count as unobserved.
        _ = _failed.Task.ContinueWith(
            static task => _ = task.Exception, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        _thread = new Thread(Run) { IsBackground = true, Name = "log writer" };
        _thread.Start();
        _housekeeping = _time.CreateTimer(
            static writer => ((LogWriter)writer!).CallForHousekeeping(), this, _options.Housekeeping, _options.Housekeeping);
    }

    public event Action<GroupId>? SnapshotWanted;

    public Task Failed => _failed.Task;

    public bool IsCongested => QueuedBytes > _options.CongestedBytes;

    public bool IsShortOfSpace => _log.IsShortOfSpace;

    public bool IsNearlyOutOfSpace => _log.IsNearlyOutOfSpace;

    /// <summary>Half of the bound, so that what groups have taken already still fits below it.</summary>
    public bool IsFull => QueuedBytes > _options.MaxQueuedBytes / 2;

    /// <summary>Bytes of payload handed in and not yet durable.</summary>
    public long QueuedBytes => Volatile.Read(ref _queuedBytes);

    public TimeSpan StalledFor => QueuedBytes == 0 ? TimeSpan.Zero : _time.GetElapsedTime(Volatile.Read(ref _progressAt));

    /// <summary>Longest time that a batch steps back, whatever the thread pool does.</summary>
    internal TimeSpan MostGathering { get; init; } = TimeSpan.FromMilliseconds(2);

    /// <summary>Queues work behind what is ready to run: that of the actors.</summary>
    internal Action<IThreadPoolWorkItem> QueueBehindOthers { get; init; } = static work => ThreadPool.UnsafeQueueUserWorkItem(work, preferLocal: false);

    /// <summary>It waits for the end of <see cref="LogWriterOptions.SyncInterval"/>.</summary>
    internal bool IsResting => _isResting;

    /// <summary>Syncs so far that covered something.</summary>
    public long Batches => Volatile.Read(ref _batches);

    public void Submit(LogWrite write, Action onDurable)
    {
        var bytes = BatchEncoder.SizeBound(write);
        lock (_gate)
        {
            if (_failed.Task.IsCompleted || _stopping) return; // Never durable, so never reported; Failed tells why.
            _groups.Add(write.Group);
            var queued = _queuedBytes + bytes;
            var limit = RaftLimits.QueueBound(_options, _groups.Count);
            Invariant.Check(
                queued <= limit,
                $"the log writer's queue would hold {queued} bytes, the limit for {_groups.Count} groups is {limit}: proposals were not held back");
            if (_queuedBytes == 0) NoteProgress();
            Volatile.Write(ref _queuedBytes, queued);
            _queue.Add(new Pending(write, onDurable, bytes));
            if (_isResting ? queued >= _options.MaxBatchBytes : _queue.Count == 1) Monitor.Pulse(_gate);
        }
    }

    /// <summary>Makes durable what is queued, seals the log and ends the thread.</summary>
    public void Dispose()
    {
        lock (_gate)
        {
            if (_stopping) return;
            _stopping = true;
            Monitor.PulseAll(_gate);
        }
        _housekeeping.Dispose();
        Invariant.Check(Thread.CurrentThread != _thread, "the log writer is disposed from a completion, which runs on its own thread");
        _thread.Join();
    }

    void Run()
    {
        try
        {
            while (TakeQueue(out var keepHouse))
            {
                if (_taken.Count > 0) WriteTaken();
                if (keepHouse) KeepHouse();
            }

            _log.Seal();
        }
        catch (Exception e)
        {
            // Nothing here can be put right by going on: the disk may hold any part of the batch.
            Fail(e);
        }
        finally
        {
            _log.Dispose();
        }
    }

    /// <summary>Waits for writes, or for housekeeping; false when there are none and the writer stops.</summary>
    bool TakeQueue(out bool keepHouse)
    {
        lock (_gate)
        {
            var hasRested = Rest();
            while (_queue.Count == 0 && !_keepHouse)
            {
                keepHouse = false;
                if (_stopping) return false;
                Monitor.Wait(_gate);
            }

            if (!hasRested) Gather();
            _batchAt = _time.GetTimestamp();
            (_queue, _taken) = (_taken, _queue);
            keepHouse = _keepHouse;
            _keepHouse = false;
            return true;
        }
    }

    /// <summary>
    /// Writes that come one by one cost a sync each, and so does all that follows it: acknowledgements, their frames, the threads that wake for them.
    /// A lone writer has nobody to share with, and a full batch nothing to wait for.
    /// </summary>
    /// <returns>Whether it has waited.</returns>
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
    /// As many writes as a recent batch had are likely to come again at about the same time, each from another group: the writer steps back
    /// behind the actors that are ready to run, as long as they bring some. That takes no time where nobody is, and none from other processes
    /// where the machine is busy. A lone writer waits for nobody, because batches of one promise no company.
    /// A thread pool that is blocked, perhaps by those who wait for this very log, holds it up for <see cref="MostGathering"/>, once.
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

    /// <summary>Those who were ready to run have run.</summary>
    void IThreadPoolWorkItem.Execute()
    {
        lock (_gate)
        {
            if (!_steppedBack || _queue.Count >= _expectedWrites || _queue.Count == _writesSeen || _stepsBack == MostStepsBack)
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

    void CallForHousekeeping()
    {
        lock (_gate)
        {
            var idle = _batches == _batchesAtLastTick && _queue.Count == 0;
            _batchesAtLastTick = _batches;
            if (!_log.IsShortOfSpace && !(idle && _unsealed)) return;
            _keepHouse = true;
            Monitor.PulseAll(_gate);
        }
    }

    void KeepHouse()
    {
        if (_log.IsShortOfSpace) _log.Reserve();
        lock (_gate)
        {
            if (!_unsealed || _queue.Count > 0) return;
            _unsealed = false;
        }

        _log.Seal();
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

        // Durable from here on.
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
    /// Waits while even the reserve is used up: nothing is promised meanwhile, and a leader whose writes stand still steps down.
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
                    _keepHouse = false;
                    while (!_keepHouse && !_stopping) Monitor.Wait(_gate);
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
