using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>A request that waits for a sequence number. It is completed outside its session's lock.</summary>
sealed class SessionWaiter(SessionTarget target, long arrival) : TaskCompletionSource<(SessionTicket Ticket, Failure? Failure)>, IThreadPoolWorkItem
{
    public SessionTarget Target => target;

    public long Arrival => arrival;

    /// <summary>Gets or sets its position in the queue, which is null after it has left.</summary>
    public LinkedListNode<SessionWaiter>? Position { get; set; }

    public (SessionTicket Ticket, Failure? Failure) Result { get; set; }

    public void Execute() => SetResult(Result);
}

/// <summary>
/// The requests that wait for a sequence number. Those of one target keep their order, and the targets take turns. This class is not thread-safe.
/// </summary>
sealed class SessionQueue
{
    readonly Dictionary<SessionTarget, LinkedListNode<LinkedList<SessionWaiter>>> _byTarget = [];
    readonly LinkedList<LinkedList<SessionWaiter>> _turns = [];
    long _arrivals;

    public int Count { get; private set; }

    /// <summary>Gets the number of requests that wait behind another one with the same target.</summary>
    public int Backlog => Count - _byTarget.Count;

    /// <summary>Gets the first request of the target whose turn it is.</summary>
    public SessionWaiter? Next => _turns.First?.Value.First!.Value;

    public bool Contains(SessionTarget target) => _byTarget.ContainsKey(target);

    public SessionWaiter Add(SessionTarget target)
    {
        if (!_byTarget.TryGetValue(target, out var turn)) _byTarget[target] = turn = _turns.AddLast([]);
        var waiter = new SessionWaiter(target, _arrivals++);
        waiter.Position = turn.Value.AddLast(waiter);
        Count++;
        return waiter;
    }

    /// <summary>Returns the first request of the first target that meets a condition, or null.</summary>
    public SessionWaiter? Find<TState>(Func<SessionTarget, TState, bool> condition, TState state)
    {
        foreach (var waiters in _turns)
            if (condition(waiters.First!.Value.Target, state)) return waiters.First.Value;
        return null;
    }

    /// <summary>Removes a request, and returns false if it has already left.</summary>
    /// <param name="waiter">The request.</param>
    /// <param name="endsTurn">Whether the other targets come before this one's next request.</param>
    public bool Remove(SessionWaiter waiter, bool endsTurn)
    {
        if (waiter.Position is not { } position) return false;
        var turn = _byTarget[waiter.Target];
        turn.Value.Remove(position);
        waiter.Position = null;
        Count--;
        if (turn.Value.Count > 0 && !endsTurn) return true;
        _turns.Remove(turn);
        if (turn.Value.Count > 0) _turns.AddLast(turn);
        else _byTarget.Remove(waiter.Target);
        return true;
    }
}
