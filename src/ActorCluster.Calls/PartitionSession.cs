using System.Runtime.InteropServices;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>A sequence number of a session, which one request holds until it ends.</summary>
readonly record struct SessionTicket(SessionWindow Session, ulong Sequence, bool IsReserve = false);

/// <summary>The grain that a request goes to, or its key and an empty kind.</summary>
readonly record struct SessionTarget(string Kind, string Key);

/// <summary>
/// This process's session with one partition, which makes retries safe. It is opened when the first request needs it, and reopened after it expires.
/// One busy grain can fill its window, which it needs for its throughput. Targets with few requests in flight then use a reserve session, whose
/// window that grain's old sequence numbers do not stall. All other requests wait. This class is thread-safe.
/// </summary>
/// <param name="window">The maximum number of requests in flight. The reserve adds a quarter of it.</param>
/// <param name="open">
/// Opens a session, given a key in the partition. Returns its id or a failure, which is <c>NotExecuted</c> because the request itself was not sent.
/// </param>
sealed class PartitionSession(int window, Func<string, Task<(ulong Id, Failure? Failure)>> open)
{
    readonly Lock _gate = new();
    readonly SessionLane _main = new(window);
    readonly SessionLane _reserve = new(window);
    readonly SessionQueue _queue = new();

    /// <summary>The requests in flight by target. It exists only under contention, so that other requests do not pay for it.</summary>
    Dictionary<SessionTarget, int>? _counts;
    int _freeInReserve = Math.Max(1, window / 4);

    /// <summary>Whether opening the reserve has failed. The next request that must wait tries again.</summary>
    bool _hasReserveFailed;

    /// <inheritdoc cref="SessionQueue.Backlog"/>
    /// <remarks>It is read without the lock, so it is approximate.</remarks>
    public int Backlog => _queue.Backlog;

    /// <summary>Returns whether a request to a target waits for a sequence number.</summary>
    public bool IsWaiting(SessionTarget target)
    {
        lock (_gate) return _queue.Contains(target);
    }

    /// <summary>Acquires a sequence number for a request.</summary>
    /// <param name="target">The request's target.</param>
    /// <param name="ct">The request's deadline.</param>
    public ValueTask<(SessionTicket Ticket, Failure? Failure)> BeginAsync(SessionTarget target, CancellationToken ct)
    {
        SessionWaiter waiter;
        Progress progress;
        lock (_gate)
        {
            if (_queue.Count == 0 && _main.Current is { HasCapacity: true } session) return new((Begin(session, target, isReserve: false), null));
            _hasReserveFailed = false;
            waiter = _queue.Add(target);
            progress = Advance();
        }

        Run(progress, resumesInline: true);
        return WaitAsync(waiter, ct);
    }

    /// <summary>Returns the session reference for an attempt of the ticket's request.</summary>
    public SessionRef Reference(SessionTicket ticket)
    {
        lock (_gate) return ticket.Session.Reference(ticket.Sequence);
    }

    /// <summary>Returns the last sequence number that the ticket's session has assigned.</summary>
    public ulong LastSequence(SessionTicket ticket)
    {
        lock (_gate) return ticket.Session.Next - 1;
    }

    /// <summary>Ends a request after its response has arrived or its caller has stopped waiting.</summary>
    public void End(SessionTicket ticket)
    {
        Progress progress;
        lock (_gate)
        {
            var target = ticket.Session.TargetOf(ticket.Sequence);
            ticket.Session.End(ticket.Sequence);
            if (ticket.IsReserve) _freeInReserve++;
            if (_counts is not null && !ticket.Session.IsExpired && --CollectionsMarshal.GetValueRefOrNullRef(_counts, target) == 0)
                _counts.Remove(target);
            if (_queue.Count == 0)
            {
                // Counting again reads every request in flight, so it stops only well below the limit.
                if (_counts is not null && _main.Current is { } current && 2 * current.Span <= window) _counts = null;
                return;
            }

            progress = Advance();
        }

        // The request that has ended must not wait for the next one, whose failure would run application code.
        Run(progress, resumesInline: false);
    }

    /// <summary>Records that the partition no longer knows the session. The next request opens a new one.</summary>
    public void Expired(SessionWindow session)
    {
        lock (_gate)
        {
            if (session.IsExpired) return;
            session.IsExpired = true;
            _main.Forget(session);
            _reserve.Forget(session);
            _counts = null;
        }
    }

    async ValueTask<(SessionTicket Ticket, Failure? Failure)> WaitAsync(SessionWaiter waiter, CancellationToken ct)
    {
        using var registration = ct.UnsafeRegister((_, token) => Cancel(waiter, token), null);
        return await waiter.Task.ConfigureAwait(false);
    }

    /// <summary>A request that already has its sequence number continues, so that it ends that number.</summary>
    void Cancel(SessionWaiter waiter, CancellationToken ct)
    {
        lock (_gate)
        {
            if (!_queue.Remove(waiter, endsTurn: false)) return;
        }

        waiter.SetCanceled(ct);
    }

    SessionTicket Begin(SessionWindow session, SessionTarget target, bool isReserve)
    {
        if (isReserve) _freeInReserve--;
        if (_counts is not null) CollectionsMarshal.GetValueRefOrAddDefault(_counts, target, out _)++;
        return new SessionTicket(session, session.Begin(target), isReserve);
    }

    /// <summary>Assigns the available sequence numbers to waiting requests.</summary>
    Progress Advance()
    {
        List<SessionWaiter>? ready = null;
        while (_queue.Next is { } next)
        {
            var (lane, waiter) = (_main, next);
            if (_main.FindCapacity() is null && _main.Current is not null) (lane, waiter) = (_reserve, NextForReserve());
            if (waiter is null) break;
            if (lane.FindCapacity() is not { } session) return new Progress(ready, lane.TryBeginOpening() ? lane : null, waiter.Target.Key);
            _queue.Remove(waiter, endsTurn: true);
            waiter.Result = (Begin(session, waiter.Target, lane == _reserve), null);
            (ready ??= []).Add(waiter);
        }

        return new Progress(ready);
    }

    SessionWaiter? NextForReserve()
    {
        if (_hasReserveFailed || _freeInReserve == 0) return null;
        _counts ??= new(_main.TargetsInFlight.Concat(_reserve.TargetsInFlight).CountBy(static target => target));

        // If that many targets have a request in flight, no grain is to blame, and the limit applies as it is.
        return _counts.Count >= window ? null : _queue.Find(static (target, self) => self.MayUseReserve(target), this);
    }

    /// <summary>
    /// Half of the reserve is only for targets without a request in flight. Another target must have fewer requests than a quarter of what is free in
    /// the other half, so that each busy grain leaves most of it to the next one.
    /// </summary>
    bool MayUseReserve(SessionTarget target) => !_counts!.TryGetValue(target, out var inFlight) || 4 * inFlight < _freeInReserve - (window / 8);

    void Run(Progress progress, bool resumesInline)
    {
        if (progress.ToOpen is { } lane) _ = OpenAsync(lane, progress.Key);
        if (progress.Ready is not { } ready) return;
        ready.Sort(static (one, other) => one.Arrival.CompareTo(other.Arrival));
        foreach (var waiter in ready)
        {
            if (resumesInline) waiter.Execute();
            else ThreadPool.UnsafeQueueUserWorkItem(waiter, preferLocal: false);
        }
    }

    async Task OpenAsync(SessionLane lane, string key)
    {
        (ulong Id, Failure? Failure) opened = default;
        Exception? error = null;
        try
        {
            opened = await open(key).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e; // Every request that waits gets this exception.
        }

        Progress progress;
        lock (_gate)
        {
            lane.EndOpening(opened.Failure is null ? opened.Id : 0);

            // Without a reserve, the requests can still wait for the main session.
            if (lane == _reserve) _hasReserveFailed = opened.Failure is not null;
            progress = error is not null || (lane == _main && opened.Failure is not null) ? FailAll(opened.Failure) : Advance();
        }

        // A process's first calls resume here, one after the other, so that they are sent in the order in which they were made.
        if (error is null) Run(progress, resumesInline: true);
        else progress.Ready!.ForEach(waiter => waiter.SetException(error));
    }

    Progress FailAll(Failure? failure)
    {
        List<SessionWaiter> all = [];
        while (_queue.Next is { } waiter)
        {
            _queue.Remove(waiter, endsTurn: false);
            waiter.Result = (default, failure);
            all.Add(waiter);
        }

        return new Progress(all);
    }

    /// <summary>What must happen outside the lock: requests resume, and a lane opens a session with a key of the partition.</summary>
    readonly record struct Progress(List<SessionWaiter>? Ready, SessionLane? ToOpen = null, string Key = "");
}
