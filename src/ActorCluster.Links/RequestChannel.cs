using System.Collections.Concurrent;
using ActorCluster.Protocol.Links;
using Grpc.Core;

namespace ActorCluster.Links;

/// <summary>The requesting end of a link: its queue, and the requests that wait for their responses. This class is thread-safe.</summary>
/// <param name="address">The peer's address.</param>
/// <param name="outgoing">The messages that have not been sent yet.</param>
/// <param name="reads">Receives the responses to pings, or is null if the channel sends none.</param>
sealed class RequestChannel(string address, SendQueue outgoing, ReadVerifier? reads = null)
{
    readonly ConcurrentDictionary<uint, PendingRequest> _pending = new();
    volatile string? _down;
    uint _lastNumber;

    /// <summary>Gets why nothing is queued at present, or null.</summary>
    public string? Down => _down;

    public bool IsEmpty => outgoing.IsEmpty && _pending.IsEmpty;

    public void Send(LinkMessage message) => outgoing.TryAdd(message);

    public void Ping(ulong number) => outgoing.Ping(number);

    public ValueTask<LinkAnswer> AskAsync(LinkMessage message, bool continuesInline, CancellationToken attempt, CancellationToken ct)
    {
        var request = new PendingRequest(Interlocked.Increment(ref _lastNumber), _pending, continuesInline);
        message.Question = request.Number;
        request.Begin(attempt, ct);
        if (!outgoing.TryAdd(message, request)) request.Reject($"the send queue for {address} is full");
        // The link may have gone down since the caller checked, in which case nothing else would end this request.
        else if (_down is { } now) request.Reject(now);
        return new(request.Task);
    }

    /// <summary>Takes a response, on whichever connection it has arrived.</summary>
    public void Receive(LinkMessage response)
    {
        if (response.PingResponse is { Stamp: { } stamp } pong) reads?.Hear(address, pong.Ping, stamp);
        else if (_pending.TryGetValue(response.Question, out var request)) request.Answer(response);
    }

    /// <summary>Sends requests and reads responses until the connection ends.</summary>
    /// <returns>The exception that ended it, or null if the peer or the token did.</returns>
    public async Task<Exception?> RunAsync(IAsyncStreamWriter<LinkFrame> requests, IAsyncStreamReader<LinkFrame> responses, CancellationToken ct)
    {
        using var over = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var writing = outgoing.WriteAsync(requests, over.Token);
        var reading = ReadAsync(responses, over.Token);
        var first = await Task.WhenAny(writing, reading).ConfigureAwait(false);
        await over.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(writing, reading).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return first.Exception?.GetBaseException();
    }

    /// <summary>Ends the requests whose responses were to arrive on a connection that has ended.</summary>
    public void AbandonSent(string why)
    {
        foreach (var request in _pending.Values)
            if (request.IsSent) request.Abandon(why);
    }

    public void GoUp() => _down = null;

    /// <summary>Fails all requests, and drops the one-way messages.</summary>
    public void GoDown(string why)
    {
        _down = why;
        foreach (var request in outgoing.Clear()) request.Abandon(why);
        foreach (var request in _pending.Values) request.Abandon(why);
    }

    async Task ReadAsync(IAsyncStreamReader<LinkFrame> responses, CancellationToken ct)
    {
        while (await responses.MoveNext(ct).ConfigureAwait(false))
        {
            var messages = responses.Current.Messages;
            for (var i = 0; i < messages.Count; i++) Receive(messages[i]);
        }
    }
}
