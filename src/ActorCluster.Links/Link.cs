using ActorCluster.Protocol.Links;

namespace ActorCluster.Links;

/// <summary>
/// The connection to one address in one lane. It connects and reconnects automatically. Queued messages survive a reconnect; requests that were sent
/// but have no response end as <c>Unknown</c>. While the address is unreachable, new requests fail immediately.
/// </summary>
sealed class Link
{
    /// <summary>A connection that ends sooner than this was rejected after being accepted, so it is not retried immediately.</summary>
    static readonly TimeSpan SoonEnded = TimeSpan.FromSeconds(1);

    static readonly TimeSpan UnusedCheck = TimeSpan.FromSeconds(1);

    readonly string _address;
    readonly LinkCaller _caller;
    readonly LinkOptions _options;
    readonly TimeProvider _time;
    readonly NodeLinks _links;
    readonly SendQueue _queue;
    readonly RequestChannel _channel;
    readonly ulong _channelId = (ulong)Random.Shared.NextInt64(1, long.MaxValue);
    readonly CancellationTokenSource _closing = new();
    readonly Task _running;
    volatile TaskCompletionSource? _pause;
    volatile TaskCompletionSource? _missed;
    volatile CancellationTokenSource? _loss;
    volatile bool _isUsed;

    /// <summary>When <see cref="CheckIdle"/> last found the link used. This spares each message a reading of the clock.</summary>
    long _usedAt;

    public Link(string address, LinkCaller caller, LinkOptions options, TimeProvider time, NodeLinks links)
    {
        _address = address;
        _caller = caller;
        _options = options;
        _time = time;
        _links = links;
        _queue = new SendQueue(options, readStamp: () => links.ReadStamp());
        _channel = new RequestChannel(address, _queue, links.Reads);
        links.Channels[_channelId] = _channel;
        _usedAt = time.GetTimestamp();
        _running = Task.Run(RunAsync);
    }

    /// <summary>Gets a token that is canceled if the current connection loses messages, or null if the link is not connected.</summary>
    public CancellationToken? Loss => _loss?.Token;

    /// <summary>Returns whether the link has nothing in flight, and has been unused for <see cref="LinkOptions.Idle"/>. One timer calls it.</summary>
    public bool CheckIdle()
    {
        if (_isUsed) (_isUsed, _usedAt) = (false, _time.GetTimestamp());
        return _channel.IsEmpty && _time.GetElapsedTime(_usedAt) >= _options.Idle;
    }

    /// <summary>Returns why the link is down, or null. A link reconnects only on demand, so this also requests another attempt.</summary>
    public string? CheckDown()
    {
        var down = _channel.Down;
        if (down is not null) _missed?.TrySetResult();
        return down;
    }

    public void Send(LinkMessage message)
    {
        _isUsed = true;
        if (_channel.Down is null) _channel.Send(message);
        else _missed?.TrySetResult();
    }

    public ValueTask<LinkAnswer> AskAsync(LinkMessage message, bool continuesInline, CancellationToken attempt, CancellationToken ct)
    {
        _isUsed = true;
        if (_channel.Down is { } down)
        {
            _missed?.TrySetResult();
            return new(new LinkAnswer(LinkOutcome.NotSent, null, down));
        }

        return _channel.AskAsync(message, continuesInline, attempt, ct);
    }

    /// <inheritdoc cref="SendQueue.TryAddToNextFrame"/>
    public bool TryAddToNextFrame(LinkMessage message) => _queue.TryAddToNextFrame(message);

    /// <summary>Requests the peer's stamp, unless the link is down.</summary>
    public void Ping(ulong number)
    {
        _isUsed = true;
        if (_channel.Down is null) _channel.Ping(number);
        else _missed?.TrySetResult();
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

    /// <summary>Closes a link that has been replaced, after its last request.</summary>
    /// <param name="ct">Closes it immediately.</param>
    public async Task CloseWhenUnusedAsync(CancellationToken ct)
    {
        // The first pause is for a sender that has found this link just before it was replaced.
        do await Task.Delay(UnusedCheck, _time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        while (!_channel.IsEmpty && !ct.IsCancellationRequested);
        await CloseAsync().ConfigureAwait(false);
    }

    async Task RunAsync()
    {
        var pause = _options.RetryPause;
        while (!_closing.IsCancellationRequested)
        {
            var openedAt = _time.GetTimestamp();
            var why = await ConnectAndUseAsync().ConfigureAwait(false);
            if (_channel.Down is null && _time.GetElapsedTime(openedAt) >= SoonEnded)
            {
                pause = _options.RetryPause;
                continue; // an established connection broke, so reconnect immediately
            }

            if (!_closing.IsCancellationRequested) GoDown(why);
            await PauseAsync(pause).ConfigureAwait(false);
            pause = pause * 2 > _options.MaxRetryPause ? _options.MaxRetryPause : pause * 2;
        }

        GoDown($"the link to {_address} was closed", tell: false);
        _links.Channels.TryRemove(_channelId, out _);
    }

    /// <returns>The reason why the connection ended.</returns>
    async Task<string> ConnectAndUseAsync()
    {
        LinkConnection connection;
        try
        {
            connection = await _caller.ConnectAsync(_address, _closing.Token, channel: _channelId).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // Any problem with a peer's advertised address or with a certificate takes down this link, not this node.
            if (!_closing.IsCancellationRequested) GoDown($"not reachable ({_caller.Explain(e)})");
            return _channel.Down ?? "";
        }

        await using (connection.ConfigureAwait(false))
        {
            if (_channel.Down is not null)
            {
                _channel.GoUp();
                _links.Report(new LinkChange(_address, IsUp: true, ""));
            }

            var loss = _loss = new CancellationTokenSource();
            var error = await _channel.RunAsync(connection.Requests, connection.Answers, _closing.Token).ConfigureAwait(false);
            _loss = null;
            if (!_closing.IsCancellationRequested || !_queue.IsEmpty) _ = loss.CancelAsync();
            var why = $"the connection to {_address} was lost: {(error is null ? "the peer closed it" : _caller.Explain(error))}";
            _channel.AbandonSent(why);
            return why;
        }
    }

    /// <summary>Marks the link as down. Nothing is queued from now on: requests fail and one-way messages are dropped.</summary>
    void GoDown(string why, bool tell = true)
    {
        var wasUp = _channel.Down is null;
        _channel.GoDown(why);
        if (wasUp && tell) _links.Report(new LinkChange(_address, IsUp: false, why));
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
