using ActorCluster.Grains.Actors;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>The code of a reentrant call from its start or from an await up to its next await.</summary>
readonly record struct Segment(ReentrantCall Owner, SendOrPostCallback Run, object? State);

/// <summary>The segments of an activation that are ready to run. This class is thread-safe.</summary>
/// <param name="code">Runs the activation's application code.</param>
/// <param name="wake">Notifies the actor that the queue is no longer empty.</param>
sealed class SegmentQueue(ActivationContext code, Action wake)
{
    readonly Lock _gate = new();
    readonly Queue<Segment> _ready = new();
    volatile bool _isClosed;

    public bool IsClosed => _isClosed;

    public bool IsEmpty
    {
        get
        {
            lock (_gate) return _ready.Count == 0;
        }
    }

    public void Add(Segment segment)
    {
        lock (_gate)
        {
            if (_isClosed) code.Post(segment.Run, segment.State);
            else _ready.Enqueue(segment);
            if (_ready.Count != 1) return;
        }

        wake();
    }

    public bool TryTake(out Segment segment)
    {
        lock (_gate) return _ready.TryDequeue(out segment);
    }

    /// <summary>From now on, continuations run outside any turn, so that their <c>finally</c> blocks still release what they hold.</summary>
    public void Close()
    {
        lock (_gate)
        {
            _isClosed = true;
            while (_ready.TryDequeue(out var segment)) code.Post(segment.Run, segment.State);
        }
    }
}
