using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Calls;

/// <summary>A sequence number of a session, which one request holds until it ends.</summary>
readonly record struct SessionTicket(SessionWindow Session, ulong Sequence);

/// <summary>
/// This process's session with one partition, which makes retries safe. It is opened when the first request needs it, and reopened after it expires.
/// Requests beyond the window wait. This class is thread-safe.
/// </summary>
/// <param name="window">The maximum number of requests in flight.</param>
/// <param name="open">
/// Opens a session, given a key in the partition. Returns its id or a failure, which is <c>NotExecuted</c> because the request itself was not sent.
/// </param>
sealed class PartitionSession(int window, Func<string, Task<(ulong Id, Failure? Failure)>> open)
{
    const int MaxStalled = 64;

    readonly Lock _gate = new();

    /// <summary>Earlier sessions whose windows a few slow requests have stalled. They are reused when those requests end.</summary>
    readonly List<SessionWindow> _stalled = [];

    SessionWindow? _session;
    Task<(ulong Id, Failure? Failure)>? _opening;
    TaskCompletionSource? _room;

    /// <summary>Acquires a sequence number for a request.</summary>
    /// <param name="key">The request's key.</param>
    /// <param name="ct">The request's deadline.</param>
    public ValueTask<(SessionTicket Ticket, Failure? Failure)> BeginAsync(string key, CancellationToken ct)
    {
        lock (_gate)
        {
            if (_session is { } session && session.TryBegin(out var sequence)) return new((new SessionTicket(session, sequence), null));
        }

        return WaitForSequenceAsync(key, ct);
    }

    async ValueTask<(SessionTicket Ticket, Failure? Failure)> WaitForSequenceAsync(string key, CancellationToken ct)
    {
        while (true)
        {
            Task waiting;
            TaskCompletionSource<(ulong Id, Failure? Failure)>? mine = null;
            lock (_gate)
            {
                ReplaceIfStalled();
                if (_session is not { } session) waiting = _opening ??= (mine = new TaskCompletionSource<(ulong Id, Failure? Failure)>()).Task;
                else if (session.TryBegin(out var sequence)) return (new SessionTicket(session, sequence), null);
                else waiting = (_room ??= new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously)).Task;
            }

            if (mine is not null) _ = OpenAsync(key, mine); // This must run outside the lock.
            await waiting.WaitAsync(ct).ConfigureAwait(false);
            if (waiting is Task<(ulong Id, Failure? Failure)> { Result.Failure: { } failure }) return (default, failure);
        }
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
        TaskCompletionSource? room;
        lock (_gate)
        {
            ticket.Session.End(ticket.Sequence);
            (room, _room) = (_room, null);
        }

        room?.SetResult();
    }

    /// <summary>Records that the partition no longer knows the session. The next request opens a new one.</summary>
    public void Expired(SessionWindow session)
    {
        lock (_gate)
        {
            if (ReferenceEquals(_session, session)) _session = null;
            _stalled.Remove(session);
        }
    }

    /// <summary>A call can run for minutes, and must not block all later requests to its partition for that long.</summary>
    void ReplaceIfStalled()
    {
        if (_session is not { } current || HasCapacity(current) || 4 * current.InFlight >= window) return;
        var recovered = _stalled.Find(HasCapacity);
        if (recovered is not null) _stalled.Remove(recovered);
        if (_stalled.Count == MaxStalled) return;
        _stalled.Add(current);
        _session = recovered;
    }

    bool HasCapacity(SessionWindow session) => session.Next - session.LowestPending < (ulong)window;

    async Task OpenAsync(string key, TaskCompletionSource<(ulong Id, Failure? Failure)> result)
    {
        (ulong Id, Failure? Failure) opened = default;
        Exception? error = null;
        try
        {
            opened = await open(key).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            error = e; // Every request that waits for the session gets this exception.
        }

        lock (_gate)
        {
            if (opened is { Id: > 0, Failure: null }) _session = new SessionWindow(opened.Id, window);
            _opening = null;
        }

        if (error is null) result.SetResult(opened);
        else result.SetException(error);
    }
}
