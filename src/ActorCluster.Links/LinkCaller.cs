using ActorCluster.Links.Direct;
using ActorCluster.Protocol.Links;
using Grpc.Net.Client;

namespace ActorCluster.Links;

/// <summary>Opens connections to other nodes.</summary>
/// <param name="options">Timeouts, limits and TLS settings.</param>
/// <param name="greeting">Returns this process's handshake message.</param>
/// <param name="time">The time provider for deadlines.</param>
sealed class LinkCaller(LinkOptions options, Func<LinkGreeting> greeting, TimeProvider time)
{
    /// <summary>
    /// Connects and performs the handshake. A peer that accepts but does not respond fails after <see cref="LinkOptions.ConnectTimeout"/>.
    /// </summary>
    public async Task<LinkConnection> ConnectAsync(string address, CancellationToken ct, bool isReversed = false, ulong channel = 0)
    {
        using var timeout = new CancellationTokenSource(options.ConnectTimeout, time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, timeout.Token);
        LinkConnection? connection = null;
        try
        {
            var own = new LinkGreeting(greeting()) { IsReversed = isReversed };
            if (own.Address.Length > 0) own.Channel = channel;
            if (options.IsDirect && await DirectDialer.TryConnectAsync(address, own, options, either.Token).ConfigureAwait(false) is { } direct)
                return direct;
            connection = LinkConnection.OverGrpc(Channel(address), ofClient: own.Address.Length == 0);
            await connection.Requests.WriteAsync(new LinkFrame { Greeting = own }, either.Token).ConfigureAwait(false);
            if (!await connection.Answers.MoveNext(either.Token).ConfigureAwait(false))
                throw new IOException("the peer closed the connection during the handshake");
            return connection;
        }
        catch (Exception e)
        {
            if (connection is not null) await connection.DisposeAsync().ConfigureAwait(false);
            if (timeout.IsCancellationRequested && !ct.IsCancellationRequested)
                throw new IOException($"no response within {options.ConnectTimeout.TotalSeconds:0.###} s", e);
            throw;
        }
    }

    /// <summary>Returns a human-readable explanation of a failure.</summary>
    public string Explain(Exception e) => ConnectFailure.Explain(e, options.Tls?.Invoke() is not null);

    GrpcChannel Channel(string address) => GrpcChannel.ForAddress(Dialer.UriOf(address, options), new GrpcChannelOptions
    {
        HttpHandler = Dialer.HandlerFor(address, options),
        DisposeHttpClient = true,
        MaxReceiveMessageSize = options.MaxFrameBytes,
        MaxSendMessageSize = null,
    });
}
