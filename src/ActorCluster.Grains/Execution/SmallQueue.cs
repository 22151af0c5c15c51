using Proto.Mailbox;

namespace ActorCluster.Grains.Execution;

/// <summary>
/// The mailbox queue of an activation. It takes almost no memory while it is empty, as it is for nearly all of a million idle grains, whereas
/// Proto.Actor's own queues take from 200 bytes to a kilobyte. It supports multiple writers and a single reader.
/// </summary>
sealed class SmallQueue : IMailboxQueue
{
    // Both fields change under the lock of this object, which no other code takes. The other messages queue behind the first, so there are none while
    // _first is null.
    object? _first;
    Queue<object>? _others;

    public bool HasMessages => Volatile.Read(ref _first) is not null;

    public int Length
    {
        get
        {
            lock (this) return _first is null ? 0 : 1 + (_others?.Count ?? 0);
        }
    }

    public void Push(object message)
    {
        lock (this)
        {
            if (_first is null) Volatile.Write(ref _first, message);
            else (_others ??= new Queue<object>()).Enqueue(message);
        }
    }

    public object? Pop()
    {
        // The mailbox checks again after it has become idle, so it misses no message that arrives now.
        if (!HasMessages) return null;
        lock (this)
        {
            var first = _first;
            object? next = null;
            if (_others?.TryDequeue(out next) == false) _others = null;
            Volatile.Write(ref _first, next);
            return first;
        }
    }
}
