using System.Collections.Concurrent;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Links;

/// <summary>
/// The runtime's transport to other nodes. <see cref="Send"/> is for one-way messages that may be lost; <see cref="AskAsync"/> reports whether a
/// request got a response, was never sent, or has an unknown outcome. Clients and application nodes use links too, but accept none. Thread-safe.
/// </summary>
sealed class NodeLinks : IPingedNodes, IAsyncDisposable
{
    readonly LinkOptions _options;
    readonly TimeProvider _time;
    readonly LinkCaller _caller;
    readonly ConcurrentDictionary<string, Link> _urgent = new(StringComparer.Ordinal);
    readonly ConcurrentDictionary<string, Link> _bulk = new(StringComparer.Ordinal);
    readonly CancellationTokenSource _closing = new();
    readonly ITimer _idle;
    int _reviews;
    LinkGreeting _greeting = new();
    LinkPeer _self = new("", "", null, null);

    public NodeLinks(LinkOptions options, TimeProvider time)
    {
        _options = options;
        _time = time;
        _caller = new LinkCaller(options, () => _greeting, time);
        Deadlines = new DeadlineTokens(time);
        Reads = new ReadVerifier(this, Dialer.NetworkTime);
        Reversed = new ReversedLinks(options);
        Connections = new ConnectionLimit(options, Dialer.NetworkTime);
        _idle = time.CreateTimer(static links => ((NodeLinks)links!).CloseIdle(), this, options.Idle, options.Idle / 2);
    }

    /// <summary>Gets the handlers for incoming messages.</summary>
    public LinkHandlers Handlers { get; } = new();

    /// <summary>Gets a value that indicates whether the links are closed, so that no peer is reachable.</summary>
    public bool IsClosed => _closing.IsCancellationRequested;

    /// <summary>Deadlines of this process's requests.</summary>
    public DeadlineTokens Deadlines { get; }

    /// <summary>
    /// Gets or sets the function that returns the reason to reject a peer, or null. It is called for each connection, and again after
    /// <see cref="ReviewCallers"/>.
    /// </summary>
    public Func<LinkPeer, string?> Refusal { get; set; } = static _ => null;

    /// <summary>Gets or sets the function that returns this node's current stamp, or null if it has none.</summary>
    public Func<SupportStamp?> ReadStamp { get; set; } = static () => null;

    /// <summary>Gets what confirms the replies to this process's own reads.</summary>
    public ReadVerifier Reads { get; }

    /// <summary>Rechecks connected peers, because some may no longer be allowed. No further messages are accepted from a rejected peer.</summary>
    public void ReviewCallers() => Interlocked.Increment(ref _reviews);

    /// <summary>Replaces connections for all requests, including those to this process. Simulations use it for their own network.</summary>
    internal Func<string, LinkMessage, TimeSpan, CancellationToken, ValueTask<LinkAnswer>>? Carrier { get; init; }

    /// <summary>Gets the connections on which application nodes receive this node's requests.</summary>
    internal ReversedLinks Reversed { get; }

    /// <summary>Gets or sets the function that returns what is wrong with an application node's response to a request, or null.</summary>
    internal Func<LinkMessage, LinkMessage, string?> CheckResponse { get; set; } = static (_, _) => null;

    /// <summary>Gets the requesting end of each link, by the number in its greeting.</summary>
    internal ConcurrentDictionary<ulong, RequestChannel> Channels { get; } = new();

    /// <summary>Gets the count of the inbound connections.</summary>
    internal ConnectionLimit Connections { get; }

    internal int Reviews => Volatile.Read(ref _reviews);

    /// <summary>Occurs when an address goes down or comes back. Handlers run on the link's thread and must not block.</summary>
    public event Action<LinkChange>? Changed;

    internal LinkGreeting Greeting => _greeting;

    /// <summary>The handshake reply. It omits this node's token, which is sent only on outbound connections.</summary>
    internal LinkGreeting Answer => new() { Address = _greeting.Address, SystemId = _greeting.SystemId };

    internal CancellationToken Closing => _closing.Token;

    /// <summary>Sets this process's handshake identity. Call it before sending the first message.</summary>
    /// <param name="address">The address at which other nodes reach this process, or empty for a client.</param>
    /// <param name="systemId">The ID of this process's actor system.</param>
    public void IntroduceAs(string address, string systemId)
    {
        _greeting = new LinkGreeting(_greeting) { Address = address, SystemId = systemId, Token = _options.Token?.Invoke() ?? "" };
        _self = new LinkPeer(address, systemId, null, null);
    }

    /// <summary>Makes this process an application node. Call it before sending the first message.</summary>
    /// <param name="secret">The secret from which its address follows.</param>
    /// <param name="systemId">The ID of this process's actor system.</param>
    internal void IntroduceAsApplication(ByteString secret, string systemId)
    {
        IntroduceAs(address: "", systemId);
        _greeting.ApplicationSecret = secret;
        _self = _self with { Address = ApplicationAddress.Of(ApplicationAddress.UidOf(secret.Span)) };
    }

    /// <summary>Presents the current token from now on. A connection keeps the token of its handshake, so all are replaced.</summary>
    internal void RenewToken()
    {
        _greeting = new LinkGreeting(_greeting) { Token = _options.Token?.Invoke() ?? "" };
        foreach (var address in _urgent.Keys.Union(_bulk.Keys)) Reconnect(address);
    }

    /// <summary>Sends later messages to an address on new connections. The requests in flight finish on the old ones.</summary>
    internal void Reconnect(string address)
    {
        if (_urgent.TryRemove(address, out var urgent)) _ = urgent.CloseWhenUnusedAsync(_closing.Token);
        if (_bulk.TryRemove(address, out var bulk)) _ = bulk.CloseWhenUnusedAsync(_closing.Token);
    }

    /// <summary>Opens a connection on which a storage node sends requests to this application node.</summary>
    /// <param name="address">The storage node's address.</param>
    /// <param name="logs">Logs the handlers that fail.</param>
    /// <param name="ct">Ends the connection.</param>
    /// <returns>A task that completes when the connection has ended, or else why it could not be opened.</returns>
    internal async Task<(Task? Ended, string Why)> OpenReversedAsync(string address, ILoggerFactory logs, CancellationToken ct)
    {
        // A carrier needs no connection.
        if (Carrier is not null) return (new TaskCompletionSource().Task, "");
        LinkConnection connection;
        try
        {
            connection = await _caller.ConnectAsync(address, ct, isReversed: true).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            return (null, $"not reachable ({_caller.Explain(e)})");
        }

        return (ServeAsync(), "");

        async Task ServeAsync()
        {
            await using var closing = connection.ConfigureAwait(false);
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, _closing.Token);
            var service = new NodeService(this, _options, _time, logs.CreateLogger<NodeService>());
            var peer = new LinkPeer(address, address, null, null);
            await service.DispatchAsync(peer, Reviews, connection.Answers, connection.Requests, either.Token).ConfigureAwait(false);
        }
    }

    /// <summary>Returns whether this node can send requests to an application node.</summary>
    internal bool Reaches(string application) => Carrier is not null || Reversed.Has(application);

    /// <summary>Sends a one-way message, which may be lost. The link takes ownership of the message.</summary>
    public void Send(string address, LinkMessage message, LinkLane lane = LinkLane.Bulk)
    {
        if (IsSelf(address)) Handlers.Deliver(_self, message);
        else LinkTo(address, lane)?.Send(message);
    }

    /// <summary>Sends a request to a node and waits for the response. The link takes ownership of the message.</summary>
    /// <param name="address">The node's address.</param>
    /// <param name="question">The request. It must not be modified afterward.</param>
    /// <param name="timeout">The timeout for this attempt, which is also sent to the node.</param>
    /// <param name="ct">Cancels the wait.</param>
    /// <param name="lane">The lane, which determines ordering relative to other messages.</param>
    public ValueTask<LinkAnswer> AskAsync(
        string address, LinkMessage question, TimeSpan timeout, CancellationToken ct, LinkLane lane = LinkLane.Bulk) =>
        RouteAsync(address, question, timeout, lane, continuesInline: false, ct);

    /// <summary>Sends a request whose caller resumes on the thread that reads the link. It must not block or run application code there.</summary>
    internal ValueTask<LinkAnswer> AskInlineAsync(string address, LinkMessage question, TimeSpan timeout) =>
        RouteAsync(address, question, timeout, LinkLane.Bulk, continuesInline: true, default);

    ValueTask<LinkAnswer> RouteAsync(
        string address, LinkMessage question, TimeSpan timeout, LinkLane lane, bool continuesInline, CancellationToken ct)
    {
        question.TimeLeftMs = (uint)Math.Clamp(timeout.TotalMilliseconds, 1, uint.MaxValue);
        if (ApplicationAddress.Is(address) && !IsSelf(address)) return AskApplicationAsync(address, question, timeout, ct);
        if (Carrier is { } carry) return carry(address, question, timeout, ct);
        if (IsSelf(address)) return AskSelfAsync(question, ct);
        return LinkTo(address, lane)?.AskAsync(question, continuesInline, Deadlines.After(timeout), ct)
            ?? ValueTask.FromResult(new LinkAnswer(LinkOutcome.NotSent, null, "the links of this process were closed"));
    }

    /// <summary>The response of an application node is input, so no caller sees one that is malformed.</summary>
    async ValueTask<LinkAnswer> AskApplicationAsync(string address, LinkMessage request, TimeSpan timeout, CancellationToken ct)
    {
        var sent = Carrier?.Invoke(address, request, timeout, ct) ?? Reversed.AskAsync(address, request, Deadlines.After(timeout), ct);
        var answer = await sent.ConfigureAwait(false);
        return answer.Message is { } response && CheckResponse(request, response) is { } problem
            ? new LinkAnswer(LinkOutcome.Unknown, null, $"its response is invalid: {problem}")
            : answer;
    }

    async ValueTask<LinkAnswer> AskSelfAsync(LinkMessage question, CancellationToken ct)
    {
        var bytes = RequestSizes.OfLocal(question);
        using var memory = bytes > MemoryReservation.DefaultAllowance && _options.Questions is { } share ? new MemoryReservation(share) : null;
        if (memory?.TryAdd(bytes) is { } refusal) return new LinkAnswer(LinkOutcome.Answered, new LinkMessage { Failure = refusal }, "");
        try
        {
            var pending = Handlers.AnswerAsync(_self, question);
            if (pending.IsCompletedSuccessfully) return new LinkAnswer(LinkOutcome.Answered, pending.Result, "");

            var response = pending.AsTask();
            await ((Task)response).WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return response.IsCompleted
                ? new LinkAnswer(LinkOutcome.Answered, await response.ConfigureAwait(false), "")
                : new LinkAnswer(LinkOutcome.Unknown, null, "the caller stopped waiting");
        }
        catch (Exception e) when (e is TimeoutException or OperationCanceledException)
        {
            return new LinkAnswer(LinkOutcome.Unknown, null, "the request timed out");
        }
    }

    /// <summary>Returns why a link to an address is down, and makes it reconnect. It returns null if all links are up, or if there is none.</summary>
    /// <param name="address">The address of a node.</param>
    public string? CheckDown(string address)
    {
        var urgent = _urgent.GetValueOrDefault(address)?.CheckDown();
        var bulk = _bulk.GetValueOrDefault(address)?.CheckDown();
        return urgent ?? bulk;
    }

    public async ValueTask DisposeAsync()
    {
        if (_closing.IsCancellationRequested) return;
        await _closing.CancelAsync().ConfigureAwait(false);
        await _idle.DisposeAsync().ConfigureAwait(false);
        await Task.WhenAll(_urgent.Values.Concat(_bulk.Values).Select(link => link.CloseAsync())).ConfigureAwait(false);
    }

    /// <summary>Handles an inbound connection by reconnecting immediately to that peer if its link is down.</summary>
    internal void WasCalledBy(LinkPeer peer)
    {
        if (!peer.IsNode) return;
        _urgent.GetValueOrDefault(peer.Address)?.TryNow();
        _bulk.GetValueOrDefault(peer.Address)?.TryNow();
    }

    /// <summary>Returns the bulk link to an address if it exists.</summary>
    internal Link? FindBulk(string address) => _bulk.TryGetValue(address, out var link) ? link : null;

    internal void Report(LinkChange change) => Changed?.Invoke(change);

    void IPingedNodes.Ping(string address, ulong number) => FindBulk(address)?.Ping(number);

    void IPingedNodes.PingAll(ulong number)
    {
        foreach (var (_, link) in _bulk) link.Ping(number);
    }

    bool IsSelf(string address) => _self.IsNode && string.Equals(address, _self.Address, StringComparison.Ordinal);

    /// <summary>Returns or creates the link to an address. Returns null if the links are closed.</summary>
    Link? LinkTo(string address, LinkLane lane)
    {
        var links = lane == LinkLane.Urgent ? _urgent : _bulk;
        while (true)
        {
            if (links.TryGetValue(address, out var link)) return link;
            if (_closing.IsCancellationRequested) return null;
            // No lock is held, so if two links are created concurrently, one is closed again.
            var made = new Link(address, _caller, _options, _time, this);
            if (links.TryAdd(address, made)) return made;
            _ = made.CloseAsync();
        }
    }

    void CloseIdle()
    {
        foreach (var links in new[] { _urgent, _bulk })
        {
            foreach (var link in links)
                if (link.Value.CheckIdle() && links.TryRemove(link)) _ = link.Value.CloseAsync();
        }
    }
}
