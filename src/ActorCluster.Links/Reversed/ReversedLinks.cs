using System.Collections.Concurrent;
using ActorCluster.Protocol.Links;
using Grpc.Core;

namespace ActorCluster.Links;

/// <summary>The connections that application nodes have opened so that this node can send them requests. This class is thread-safe.</summary>
sealed class ReversedLinks(LinkOptions options)
{
    /// <summary>The most that may wait to be sent to one application node, in bytes. All queues also share one memory budget.</summary>
    public const long MaxWaitingBytes = 16 * 1024 * 1024;

    readonly LinkOptions _options = options with { MaxWaitingBytes = Math.Min(options.MaxWaitingBytes, MaxWaitingBytes) };
    readonly ConcurrentDictionary<string, Connection> _connections = new(StringComparer.Ordinal);

    /// <summary>Occurs with the address of an application node whose connection has ended. Handlers must not block.</summary>
    public event Action<string>? Ended;

    public bool Has(string address) => _connections.ContainsKey(address);

    public ValueTask<LinkAnswer> AskAsync(string address, LinkMessage request, CancellationToken attempt, CancellationToken ct) =>
        _connections.TryGetValue(address, out var connection)
            ? connection.Channel.AskAsync(request, continuesInline: false, attempt, ct)
            : new(new LinkAnswer(LinkOutcome.NotSent, null, "it is not connected to this node"));

    /// <summary>Ends the connection of an application node, if it has one.</summary>
    public void Close(string address)
    {
        if (_connections.TryRemove(address, out var connection)) End(address, connection);
    }

    /// <summary>Completes the handshake, and sends requests until the connection ends. It replaces an earlier one of the same node.</summary>
    public async Task RunAsync(
        string address, LinkGreeting greeting, IAsyncStreamWriter<LinkFrame> requests, IAsyncStreamReader<LinkFrame> responses, CancellationToken ct)
    {
        var queue = new SendQueue(_options, options.Responses);
        var connection = new Connection(new RequestChannel(address, queue), new CancellationTokenSource());
        while (!_connections.TryAdd(address, connection)) Close(address);
        try
        {
            using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, connection.Closing.Token);
            // The node attaches as soon as it has the greeting, so the connection is listed first.
            await requests.WriteAsync(new LinkFrame { Greeting = greeting }, either.Token).ConfigureAwait(false);
            await connection.Channel.RunAsync(requests, responses, either.Token).ConfigureAwait(false);
        }
        finally
        {
            if (_connections.TryRemove(new(address, connection))) End(address, connection);
            connection.Channel.GoDown("its connection has ended");
            queue.Close();
        }
    }

    void End(string address, Connection connection)
    {
        Ended?.Invoke(address);
        _ = connection.Closing.CancelAsync();
    }

    sealed record Connection(RequestChannel Channel, CancellationTokenSource Closing);
}
