using System.Net.Sockets;
using ActorCluster.Links.Access;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Logging;

namespace ActorCluster.Links.Direct;

/// <summary>Serves the connections to the cluster port that begin with <see cref="FrameStream.Preface"/>, and passes the others to HTTP/2.</summary>
sealed partial class DirectListener(NodeService service, NodeLinks links, LinkOptions options, ILogger<DirectListener> logger)
{
    public async Task AcceptAsync(ConnectionContext connection, ConnectionDelegate http)
    {
        var stopping = connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default;
        try
        {
            using var silent = new CancellationTokenSource(options.SilentCaller, Dialer.NetworkTime);
            using var handshake = CancellationTokenSource.CreateLinkedTokenSource(silent.Token, stopping);
            if (await FrameStream.ReadPrefaceAsync(connection.Transport.Input, handshake.Token).ConfigureAwait(false))
            {
                await ServeAsync(connection, handshake.Token, stopping).ConfigureAwait(false);
                return;
            }
        }
        catch (Exception e) when (e is IOException or OperationCanceledException or ObjectDisposedException)
        {
            LogEnded(connection.RemoteEndPoint, e.Message);
            return;
        }

        await http(connection).ConfigureAwait(false);
    }

    /// <summary>A rejected peer gets no response. It then tries gRPC, which reports the reason.</summary>
    async Task ServeAsync(ConnectionContext connection, CancellationToken handshake, CancellationToken stopping)
    {
        var reviews = links.Reviews;
        var tls = connection.Features.Get<ITlsConnectionFeature>();
        // Writing to the socket saves a copy and a thread switch for each frame.
        var output = tls is null && connection.Features.Get<IConnectionSocketFeature>() is { } plain
            ? new NetworkStream(plain.Socket, ownsSocket: false)
            : connection.Transport.Output.AsStream(leaveOpen: true);
        await using var closing = output.ConfigureAwait(false);
        using var frames = new FrameStream(connection.Transport.Input, output, options, Dialer.NetworkTime);
        if (!await frames.MoveNext(handshake).ConfigureAwait(false) || frames.Current.Greeting is not { } greeting) return;
        var peer = new LinkPeer(greeting.Address, greeting.SystemId, connection.RemoteEndPoint, tls?.ClientCertificate)
        {
            Credential = greeting.Token.Length > 0 ? Credential.Of(greeting.Token) : default,
        }.With(greeting);
        if (links.Refusal(peer) is not null) return;
        if (links.Connections.Admit(connection.Features.Get<ConnectionLimit.Slot>(), peer.IsNode) is not null) return;
        await output.WriteAsync(FrameStream.Preface, handshake).ConfigureAwait(false);
        await service.ServeAsync(peer, reviews, frames, frames, CancellationToken.None, stopping).ConfigureAwait(false);
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "The caller at {Caller} did not complete the handshake: {Reason}")]
    partial void LogEnded(System.Net.EndPoint? caller, string reason);
}
