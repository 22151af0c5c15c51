using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Streams;

/// <summary>Queues the continuations of an iterator until a turn runs them. Any thread can post to it.</summary>
sealed class IteratorContext : GrainContext
{
    readonly Queue<(SendOrPostCallback Run, object? State)> _queue = new();
    TaskCompletionSource<bool>? _posted;
    SynchronizationContext? _successor;

    public bool HasWork
    {
        get
        {
            lock (_queue) return _queue.Count > 0;
        }
    }

    public override void Post(SendOrPostCallback d, object? state)
    {
        TaskCompletionSource<bool>? posted;
        lock (_queue)
        {
            if (_successor is null) _queue.Enqueue((d, state));
            else _successor.Post(d, state);
            (posted, _posted) = (_posted, null);
        }

        posted?.CompleteWithoutContext(true);
    }

    /// <summary>Returns a task that completes when a continuation is queued. The task of an earlier call then never completes.</summary>
    public Task WhenPosted()
    {
        lock (_queue) return _queue.Count > 0 ? Task.CompletedTask : (_posted = new()).Task;
    }

    /// <summary>Runs the oldest continuation, and returns false if there is none.</summary>
    public bool TryRunNext()
    {
        (SendOrPostCallback Run, object? State) next;
        lock (_queue)
        {
            if (!_queue.TryDequeue(out next)) return false;
        }

        var before = Current;
        SetSynchronizationContext(this);
        try
        {
            next.Run(next.State);
            return true;
        }
        finally
        {
            SetSynchronizationContext(before);
        }
    }

    /// <summary>Passes all queued and future continuations to another context, because no further turn will run them.</summary>
    public void ForwardTo(SynchronizationContext successor)
    {
        lock (_queue)
        {
            _successor = successor;
            while (_queue.TryDequeue(out var next)) successor.Post(next.Run, next.State);
        }
    }
}
