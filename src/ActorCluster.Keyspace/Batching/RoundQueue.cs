using ActorCluster.Raft;

namespace ActorCluster.Keyspace.Batching;

/// <summary>
/// Lets the requests at a partition's leader share rounds of consensus. A request waits until the round in flight ends or the next one is full. This
/// class is thread-safe.
/// </summary>
/// <param name="starter">Starts the rounds while requests arrive in groups. Without it, each round starts as early as possible.</param>
abstract class RoundQueue<TRequest>(RoundStarter? starter)
{
    /// <summary>After this many consecutive rounds of one request, the next round does not wait for the starter.</summary>
    public const int LoneRounds = 8;

    readonly Lock _gate = new();
    List<TRequest>? _waiting;
    int _waitingBytes;
    int _loneRounds = LoneRounds;
    bool _isScheduled;

    /// <summary>The round that started last, until it ends.</summary>
    List<TRequest>? _latest;

    /// <summary>The term of the last request. A round of an earlier term may take seconds to end, so no request waits for it.</summary>
    ulong _term;

    /// <summary>Starts a round. It may remove the requests that it does not send.</summary>
    protected abstract Task Send(List<TRequest> round);

    /// <summary>Completes the requests of a round from the task that <see cref="Send"/> returned.</summary>
    protected abstract void Complete(List<TRequest> round, Task ended);

    public void Add(TRequest request, ulong term, int bytes = 0)
    {
        List<TRequest>? round = null;
        lock (_gate)
        {
            (_waiting ??= new(_latest is null ? 1 : 8)).Add(request);
            _waitingBytes += bytes;
            var isFull = _waiting.Count >= KeyspaceLimits.RequestsPerRound || _waitingBytes >= KeyspaceLimits.BytesPerRound;
            if (isFull || term != _term) round = TakeWaiting();
            else if (_latest is null) round = TakeOrSchedule();
            _term = term;
        }

        if (round is not null) Start(round);
    }

    List<TRequest>? TakeOrSchedule()
    {
        if (starter is null || _waiting is null || _loneRounds == LoneRounds) return TakeWaiting();
        if (!_isScheduled) starter.Schedule(StartScheduled);
        (_latest, _isScheduled) = (null, true);
        return null;
    }

    void StartScheduled()
    {
        List<TRequest>? round;
        lock (_gate) (round, _isScheduled) = (_latest is null ? TakeWaiting() : null, false);
        if (round is not null) Start(round);
    }

    List<TRequest>? TakeWaiting()
    {
        if (_waiting is not null) _loneRounds = _waiting.Count > 1 ? 0 : Math.Min(_loneRounds + 1, LoneRounds);
        (_latest, _waiting, _waitingBytes) = (_waiting, null, 0);
        return _latest;
    }

    /// <summary>This is not an async method, because all later rounds would then run in the execution context of the first caller.</summary>
    void Start(List<TRequest> round)
    {
        Task sent;
        try
        {
            sent = Send(round);
        }
        catch (Exception e)
        {
            sent = Task.FromException(e);
        }

        if (sent.IsCompleted) End(round, sent);
        else sent.ConfigureAwait(false).GetAwaiter().UnsafeOnCompleted(() => End(round, sent));
    }

    void End(List<TRequest> round, Task ended)
    {
        List<TRequest>? next;
        lock (_gate) next = _latest == round ? TakeOrSchedule() : null;
        if (next is not null) Start(next);
        Complete(round, ended);
    }
}
