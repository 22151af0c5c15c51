using ActorCluster.Calls;
using ActorCluster.Grains.Turns;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// Runs the application code of one activation: its handlers and their continuations, one work item at a time. That code never runs in the
/// mailbox, so the actor keeps admitting, expiring and canceling calls while a handler blocks, and can end the activation.
/// </summary>
sealed class ActivationContext(ReplicatedGrain grain, ExecutionServices services) : GrainContext
{
    // These change under the lock of this object. The queue is a ring in which the last item refers to the first, so it needs one field.
    WorkItem? _last;
    bool _isScheduled;
    long _itemsStarted;
    long _runningItem;
    Action? _runNext;
    ITimer? _limit;

    /// <summary>The number of the work item that runs now; 0 when none does.</summary>
    public long RunningItem => Volatile.Read(ref _runningItem);

    /// <summary>Queues application code. A callback that a running turn posts, as <see cref="Progress{T}"/> does, belongs to that turn.</summary>
    public override void Post(SendOrPostCallback d, object? state) =>
        Post(new Callback(d, state, Turn.Current is { IsRunning: true } turn && turn.Grain == grain ? CallScope.Current : null));

    /// <summary>Queues the runtime's own code, which must not inherit the turn of the thread that posts it.</summary>
    public void PostOutsideTurn(SendOrPostCallback code) => Post(new Callback(code, state: null, scope: null));

    public void Post(WorkItem item)
    {
        lock (this)
        {
            item.Next = _last?.Next ?? item;
            _last?.Next = item;
            _last = item;
            if (_isScheduled) return;
            _isScheduled = true;
        }

        services.Scheduler.Schedule(_runNext ??= RunNext);
    }

    /// <summary>
    /// Lets the queue continue although a work item still runs. This is for an activation that has ended: the item may be blocked on a
    /// continuation that is queued behind it, and would otherwise keep its thread forever.
    /// </summary>
    public void ContinueWithout(long item)
    {
        lock (this)
        {
            if (item == 0 || _runningItem != item) return;
            _runningItem = 0;
            _limit?.Dispose();
            _isScheduled = _last is not null;
            if (!_isScheduled) return;
        }

        services.Scheduler.Schedule(_runNext ??= RunNext);
    }

    /// <summary>Continues without the running item after a time. Most items end soon, and their timer must not keep the grain in memory.</summary>
    public void LimitRunningItem(TimeSpan limit)
    {
        lock (this)
        {
            var item = _runningItem;
            if (item > 0) _limit = services.Time.CreateTimer(_ => ContinueWithout(item), null, limit, Timeout.InfiniteTimeSpan);
        }
    }

    void RunNext()
    {
        // The other items keep their order behind a postponed one.
        if (services.Starts.CloseIfBehind() && First().TryPostpone(_runNext!)) return;

        WorkItem next;
        long item;
        lock (this)
        {
            next = _last!.Next;
            if (next == _last) _last = null;
            else _last.Next = next.Next;
            _runningItem = item = ++_itemsStarted;
        }

        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            next.Run();
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            services.FaultLog.ThrewUnobserved(grain.Kind, grain.Identity, "an async void method", e);
        }
        finally
        {
            SetSynchronizationContext(before);
            EndSlice();
        }

        ContinueWithout(item);
    }

    WorkItem First()
    {
        lock (this) return _last!.Next;
    }

    /// <summary>Code that runs once in the context. It is its own node in the queue.</summary>
    public abstract class WorkItem
    {
        public WorkItem Next { get; set; } = null!;

        /// <summary>Returns true if it must not run yet, and then arranges for <paramref name="resume"/> to be scheduled.</summary>
        public virtual bool TryPostpone(Action resume) => false;

        public abstract void Run();
    }

    sealed class Callback(SendOrPostCallback callback, object? state, CallScope? scope) : WorkItem
    {
        public override void Run()
        {
            using Turn.Scope? entered = scope is null ? null : Turn.EnterScope(scope);
            callback(state);
        }
    }
}
