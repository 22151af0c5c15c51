namespace ActorCluster.Grains.Actors;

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

    /// <summary>The number of the work item that runs now; 0 when none does.</summary>
    public long RunningItem => Volatile.Read(ref _runningItem);

    public override void Post(SendOrPostCallback d, object? state)
    {
        var item = new WorkItem(d, state);
        lock (this)
        {
            item.Next = _last?.Next ?? item;
            _last?.Next = item;
            _last = item;
            if (_isScheduled) return;
            _isScheduled = true;
        }

        services.Scheduler.Schedule(RunNext);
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
            _isScheduled = _last is not null;
            if (!_isScheduled) return;
        }

        services.Scheduler.Schedule(RunNext);
    }

    void RunNext()
    {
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
            services.FaultLog.Threw(grain.Kind, grain.Identity, "an async void method", e);
        }
        finally
        {
            SetSynchronizationContext(before);
            EndSlice();
        }

        ContinueWithout(item);
    }

    sealed class WorkItem(SendOrPostCallback callback, object? state)
    {
        public WorkItem Next { get; set; } = null!;

        public void Run() => callback(state);
    }
}
