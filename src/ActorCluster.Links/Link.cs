using System.Collections.Concurrent;
using ActorCluster.Protocol.Links;
using Grpc.Core;

namespace ActorCluster.Links;

/// <summary>
/// The connection to one address in one lane. It connects and reconnects automatically. Queued messages survive a reconnect; requests that were sent
/// but have no response end as <c>Unknown</c>. While the address is unreachable, new requests fail immediately.
/// </summary>
sealed class Link
{
    /// <summary>A connection that ends sooner than this was rejected after being accepted, so it is not retried immediately.</summary>
    static readonly TimeSpan SoonEnded = TimeSpan.FromSeconds(1);

    readonly string _address;
    readonly LinkCaller _caller;
    readonly LinkOptions _options;
    readonly TimeProvider _time;
    readonly Action<LinkChange> _changed;
    readonly SendQueue _outgoing;
    readonly ConcurrentDictionary<uint, PendingRequest> _pendingRequests = new();
    readonly CancellationTokenSource _closing = new();
    readonly Task _running;
    volatile string? _down;
    volatile TaskCompletionSource? _pause;
    volatile TaskCompletionSource? _missed;
    long _usedAt;
    uint _lastNumber;

    public Link(string address, LinkCaller caller, LinkOptions options, TimeProvider time, Action<LinkChange> changed)
    {
        _address = address;
        _caller = caller;
        _options = options;
        _time = time;
        _changed = changed;
        _outgoing = new SendQueue(options);
        _usedAt = time.GetTimestamp();
        _running = Task.Run(RunAsync);
    }

    /// <summary>Whether the link has been unused for <see cref="LinkOptions.Idle"/> and has nothing queued or in flight.</summary>
    public bool IsIdle => _outgoing.IsEmpty && _pendingRequests.IsEmpty && _time.GetElapsedTime(Volatile.Read(ref _usedAt)) >= _options.Idle;

    /// <summary>Returns why the link is down, or null. A link reconnects only on demand, so this also requests another attempt.</summary>
    public string? CheckDown()
    {
        var down = _down;
        if (down is not null) _missed?.TrySetResult();
        return down;
    }

    public void Send(LinkMessage message)
    {
        Volatile.Write(ref _usedAt, _time.GetTimestamp());
        if (_down is null) _outgoing.TryAdd(message);
        else _missed?.TrySetResult();
    }

    public ValueTask<LinkAnswer> AskAsync(LinkMessage message, bool continuesInline, CancellationToken attempt, CancellationToken ct)
    {
        Volatile.Write(ref _usedAt, _time.GetTimestamp());
        if (_down is { } down)
        {
            _missed?.TrySetResult();
            return new(new LinkAnswer(LinkOutcome.NotSent, null, down));
        }

        var question = new PendingRequest(Interlocked.Increment(ref _lastNumber), _pendingRequests, continuesInline);
        message.Question = question.Number;
        question.Begin(attempt, ct);
        if (!_outgoing.TryAdd(message, question)) question.Reject($"the send queue for {_address} is full");
        // The link may have gone down since the check above, in which case nothing else would end this request.
        else if (_down is { } now) question.Reject(now);
        return new(question.Task);
    }

    /// <summary>Triggers an immediate reconnect, because the peer has connected to this node.</summary>
    public void TryNow()
    {
        _pause?.TrySetResult();
        _missed?.TrySetResult();
    }

    public async Task CloseAsync()
    {
        await _closing.CancelAsync().ConfigureAwait(false);
        await _running.ConfigureAwait(false);
    }

    async Task RunAsync()
    {
        var pause = _options.RetryPause;
        while (!_closing.IsCancellationRequested)
        {
            var openedAt = _time.GetTimestamp();
            var why = await ConnectAndUseAsync().ConfigureAwait(false);
            if (_down is null && _time.GetElapsedTime(openedAt) >= SoonEnded)
            {
                pause = _options.RetryPause;
                continue; // an established connection broke, so reconnect immediately
            }

            if (!_closing.IsCancellationRequested) GoDown(why);
            await PauseAsync(pause).ConfigureAwait(false);
            pause = pause * 2 > _options.MaxRetryPause ? _options.MaxRetryPause : pause * 2;
        }

        GoDown($"the link to {_address} was closed", tell: false);
    }

    /// <returns>The reason why the connection ended.</returns>
    async Task<string> ConnectAndUseAsync()
    {
        LinkConnection connection;
        try
        {
            connection = await _caller.ConnectAsync(_address, _closing.Token).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Any problem with a peer's advertised address or with a certificate takes down this link, not this node.
            if (!_closing.IsCancellationRequested) GoDown($"not reachable ({_caller.Explain(e)})");
            return _down ?? "";
        }

        await using (connection.ConfigureAwait(false))
        {
            if (_down is not null)
            {
                _down = null;
                _changed(new LinkChange(_address, IsUp: true, ""));
            }

            var why = await UseAsync(connection).ConfigureAwait(false);
            foreach (var question in _pendingRequests.Values)
                if (question.IsSent) question.Abandon(why);
            return why;
        }
    }

    async Task<string> UseAsync(LinkConnection connection)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(_closing.Token);
        var writing = _outgoing.WriteAsync(connection.Requests, over.Token);
        var reading = ReadAsync(connection.Answers, over.Token);
        var first = await Task.WhenAny(writing, reading).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(writing, reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return $"the connection to {_address} was lost: {(first.Exception is { } e ? _caller.Explain(e.GetBaseException()) : "the peer closed it")}";
    }

    async Task ReadAsync(IAsyncStreamReader<LinkFrame> answers, CancellationToken ct)
    {
        while (await answers.MoveNext(ct).ConfigureAwait(false))
        {
            foreach (var answer in answers.Current.Messages)
                if (_pendingRequests.TryGetValue(answer.Question, out var question)) question.Answer(answer);
        }
    }

    /// <summary>Marks the link as down. Nothing is queued from now on: requests fail and one-way messages are dropped.</summary>
    void GoDown(string why, bool tell = true)
    {
        var wasUp = _down is null;
        _down = why;
        foreach (var question in _outgoing.Clear()) question.Abandon(why);
        foreach (var question in _pendingRequests.Values) question.Abandon(why);
        if (wasUp && tell) _changed(new LinkChange(_address, IsUp: false, why));
    }

    /// <summary>
    /// Waits for the backoff delay, unless an immediate reconnect is triggered, and then until the link is needed, so that unused addresses are not
    /// dialed.
    /// </summary>
    async Task PauseAsync(TimeSpan pause)
    {
        var called = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var missed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        (_pause, _missed) = (called, missed);
        await called.Task.WaitAsync(pause, _time, _closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await missed.Task.WaitAsync(_closing.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        (_pause, _missed) = (null, null);
    }
}
