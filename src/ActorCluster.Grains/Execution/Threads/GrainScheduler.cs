using System.Collections.Concurrent;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Runs the application code of all grains in the process on a limited number of thread pool threads, so that handlers that block or spin
/// cannot starve consensus, membership and the transport, which use the same pool.
/// A monitor thread adjusts the limit, and has <see cref="ThreadPoolReserve"/> replace the threads that are held up.
/// </summary>
sealed class GrainScheduler
{
    /// <summary>The most threads that handlers can block.</summary>
    const int MaxWorkers = 512;

    /// <summary>The most handlers per processor that can spin. The operating system must still schedule the runtime's threads promptly.</summary>
    const int MaxSpinningPerProcessor = 3;

    /// <summary>A work item that has run for this many checks holds its thread up. A shorter one may only have been preempted.</summary>
    const int ChecksUntilComputing = 4;

    /// <summary>A work item that has computed for this many checks counts as spinning.</summary>
    const int ChecksUntilSpinning = 10;

    /// <summary>A worker returns its thread to the pool after this many milliseconds.</summary>
    const int QuantumMs = 2;

    /// <summary>The threads are overloaded while work waits for this many milliseconds.</summary>
    const int BehindMs = 500;

    /// <summary>The process was paused if the monitor wakes up this many milliseconds late.</summary>
    const int PauseMs = 100;

    static readonly TimeSpan BusyCheckInterval = TimeSpan.FromMilliseconds(20);
    static readonly TimeSpan IdleCheckInterval = TimeSpan.FromMilliseconds(100);
    static readonly int Processors = Environment.ProcessorCount;
    static long _pausedMs;

    readonly ConcurrentQueue<Action> _queue = new();
    readonly ConcurrentQueue<Worker> _idle = new();
    readonly ConcurrentQueue<Worker> _all = new();
    volatile int _limit = Processors;
    int _workers;

    /// <summary>When the empty work item that measures the wait was queued, or 0 after it has run.</summary>
    long _probeQueuedAt;
    volatile bool _isBehind;

    /// <summary>The threads that were blocked at the last check. Only the monitor uses it.</summary>
    int _blockedBefore;

    static GrainScheduler() => new Thread(Monitor) { IsBackground = true, Name = "Grain monitor" }.UnsafeStart();

    /// <summary>The scheduler of this process's handlers. Its nodes share the processors and the thread pool, so they share the limit too.</summary>
    public static GrainScheduler Shared { get; } = new();

    /// <summary>The scheduler of background work. It has its own limit, so that work that blocks cannot take the threads of handlers.</summary>
    public static GrainScheduler Background { get; } = new();

    /// <summary>Gets for how long the process has been paused, for example by the garbage collector or its hypervisor.</summary>
    public static long PausedMs => Volatile.Read(ref _pausedMs);

    /// <summary>Gets whether work has to wait long for a thread.</summary>
    public bool IsBehind => _isBehind;

    /// <summary>Queues a work item, which must not throw.</summary>
    public void Schedule(Action work)
    {
        _queue.Enqueue(work);
        // Pairs with the worker that stops and then checks the queue: one of the two sees the other.
        Interlocked.MemoryBarrier();
        TryStartWorker();
    }

    /// <summary>Counts the threads that have been in one work item for at least a time, as of the monitor's last check.</summary>
    public static int CountHeldFor(TimeSpan time) => Shared._all.Concat(Background._all).Count(worker => worker.HeldMs >= time.TotalMilliseconds);

    static void Monitor()
    {
        var reserve = new ThreadPoolReserve();
        while (true)
        {
            var isHeldUp = Shared.AdjustLimit();
            isHeldUp |= Background.AdjustLimit();
            var isStrained = reserve.Check(heldUp: isHeldUp ? Shared.NeededThreads() + Background.NeededThreads() : 0);
            Shared.StartWorkers();
            Background.StartWorkers();
            Shared.MeasureWait();
            var isBusy = isStrained || Volatile.Read(ref Shared._workers) + Volatile.Read(ref Background._workers) > 0;
            SleepAndNotePause(isBusy ? BusyCheckInterval : IdleCheckInterval);
        }
    }

    static void SleepAndNotePause(TimeSpan interval)
    {
        var dueAt = Environment.TickCount64 + (long)interval.TotalMilliseconds;
        Thread.Sleep(interval);
        if (Environment.TickCount64 - dueAt is >= PauseMs and var lateMs) Interlocked.Add(ref _pausedMs, lateMs);
    }

    bool TryStartWorker()
    {
        for (var workers = Volatile.Read(ref _workers); workers < _limit; workers = Volatile.Read(ref _workers))
        {
            if (Interlocked.CompareExchange(ref _workers, workers + 1, workers) != workers) continue;
            if (!_idle.TryDequeue(out var worker)) _all.Enqueue(worker = new Worker(this));
            ThreadPool.UnsafeQueueUserWorkItem(worker, preferLocal: false);
            return true;
        }

        return false;
    }

    void Stopped(Worker worker)
    {
        _idle.Enqueue(worker);
        Interlocked.Decrement(ref _workers);
        if (!_queue.IsEmpty) TryStartWorker();
    }

    void MeasureWait()
    {
        var now = Environment.TickCount64;
        if (Volatile.Read(ref _probeQueuedAt) is > 0 and var queuedAt)
        {
            if (now - queuedAt >= BehindMs) _isBehind = true;
        }
        else if (_queue.IsEmpty)
        {
            _isBehind = false;
        }
        else
        {
            Volatile.Write(ref _probeQueuedAt, now);
            Schedule(() => _isBehind = Environment.TickCount64 - Interlocked.Exchange(ref _probeQueuedAt, 0) >= BehindMs);
        }
    }

    /// <returns>Whether a work item holds its thread up.</returns>
    bool AdjustLimit()
    {
        var (blocked, computing, spinning) = (0, 0, 0);
        foreach (var worker in _all)
        {
            var (isWaiting, checks) = worker.Sample();
            // A single sample also catches a brief wait for a lock. It suffices only while other handlers are known to block.
            var isBlocked = isWaiting && (checks > 0 || _blockedBefore > 0);
            if (isBlocked) blocked++;
            else if (checks >= ChecksUntilComputing) computing++;
            if (!isBlocked && checks >= ChecksUntilSpinning) spinning++;
        }

        // The calls behind those that have just blocked are likely to block too, so the limit doubles for as long as they do.
        var growth = 2 * Math.Max(0, blocked - _blockedBefore);
        _blockedBefore = blocked;
        var replaced = blocked + Math.Min(spinning, (MaxSpinningPerProcessor - 1) * Processors);
        _limit = Math.Min(Processors + replaced + growth, Math.Max(MaxWorkers, Processors));
        return blocked + computing > 0;
    }

    int NeededThreads() => Volatile.Read(ref _workers) is > 0 and var workers ? Math.Max(_limit, workers) : 0;

    void StartWorkers()
    {
        for (var waiting = _queue.Count; waiting > 0 && TryStartWorker();) waiting--;
    }

    sealed class Worker(GrainScheduler scheduler) : IThreadPoolWorkItem
    {
        volatile Thread? _thread;
        volatile int _item;

        // Only the monitor uses these.
        int _sampledItem;
        int _checks;
        long _firstSampledAt;

        /// <summary>For how long its thread has been in the same work item.</summary>
        public long HeldMs { get; private set; }

        public void Execute()
        {
            var clean = ExecutionContext.Capture()!;
            var endsAt = Environment.TickCount64 + QuantumMs;
            _thread = Thread.CurrentThread;
            while (scheduler._queue.TryDequeue(out var work))
            {
                _item++;
                work();
                ExecutionContext.Restore(clean);
                if (Environment.TickCount64 >= endsAt) break;
            }

            _thread = null;
            scheduler.Stopped(this);
        }

        /// <summary>Returns whether its thread waits, and for how many checks it has been in the same work item.</summary>
        public (bool IsWaiting, int Checks) Sample()
        {
            var (thread, item) = (_thread, _item);
            _checks = thread is not null && item == _sampledItem ? _checks + 1 : 0;
            _sampledItem = item;
            if (_checks == 0) _firstSampledAt = Environment.TickCount64;
            HeldMs = Environment.TickCount64 - _firstSampledAt;
            return (thread?.ThreadState.HasFlag(ThreadState.WaitSleepJoin) == true, _checks);
        }
    }
}
