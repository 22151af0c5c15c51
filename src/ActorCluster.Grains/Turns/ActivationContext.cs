using System.Diagnostics;

namespace ActorCluster.Grains.Actors;

/// <summary>
/// Runs the application code of one activation: its handlers and their continuations, one work item at a time. That code never runs in the
/// mailbox, so the actor keeps admitting, expiring and canceling calls while a handler blocks, and can end the activation.
/// </summary>
sealed class ActivationContext(Activation activation, GrainHost.Shared shared) : GrainContext
{
    // These change under the lock of this object. An idle activation has no queue.
    Queue<(SendOrPostCallback Run, object? State)>? _queue;
    bool _isScheduled;
    long _itemsStarted;
    long _runningItem;

    /// <summary>The number of the work item that runs now; 0 when none does.</summary>
    public long RunningItem => Volatile.Read(ref _runningItem);

    public override void Post(SendOrPostCallback d, object? state)
    {
        lock (this)
        {
            (_queue ??= new(1)).Enqueue((d, state));
            if (_isScheduled) return;
            _isScheduled = true;
        }

        shared.Background(RunNext);
    }

    /// <summary>Starts a handler from within this context. The task also carries what the handler throws synchronously.</summary>
    public static async ValueTask<object?> Run(GrainHandler handler, object argument, Turn turn, Activity? trace = null)
    {
        // Async-local changes stay inside an async method, so the turn is current in the handler but not in the caller.
        Turn.Enter(turn);
        turn.Work.TakePinned();
        if (trace is not null) Activity.Current = trace;
        return handler.Run is { } run ? run(argument) : await handler.RunAsync!(argument, turn.Deadline);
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
            _isScheduled = _queue is not null;
            if (!_isScheduled) return;
        }

        shared.Background(RunNext);
    }

    void RunNext()
    {
        (SendOrPostCallback Run, object? State) next;
        long item;
        lock (this)
        {
            next = _queue!.Dequeue();
            if (_queue.Count == 0) _queue = null;
            _runningItem = item = ++_itemsStarted;
        }

        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            next.Run(next.State);
        }
        catch (Exception e) when (e is not Raft.InvariantViolationException)
        {
            shared.FaultLog.Threw(activation.Kind, activation.Identity, "an async void method", e);
        }
        finally
        {
            SetSynchronizationContext(before);
        }

        ContinueWithout(item);
    }
}
