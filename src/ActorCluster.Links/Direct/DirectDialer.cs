using System.IO.Pipelines;
using System.Net.Security;
using System.Security.Authentication;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Direct;

/// <summary>Opens a link without HTTP/2, whose layers cost more for each frame than the socket does.</summary>
static class DirectDialer
{
    static readonly StreamPipeReaderOptions Reading = new(bufferSize: 16 * 1024, minimumReadSize: 4 * 1024, leaveOpen: true);

    /// <summary>
    /// Connects and performs the handshake. It returns null if the caller must try gRPC instead: the peer is an older node or an HTTP proxy, or it
    /// has rejected the caller for a reason that gRPC reports.
    /// </summary>
    public static async Task<LinkConnection?> TryConnectAsync(string address, LinkGreeting greeting, LinkOptions options, CancellationToken ct)
    {
        var name = Dialer.UriOf(address, options).IdnHost;
        var stream = await Dialer.ConnectAsync(address, options, ct).ConfigureAwait(false);
        if (options.Tls is not null) stream = new SslStream(stream);
        var input = PipeReader.Create(stream, Reading);
        var frames = new FrameStream(input, stream, options, Dialer.NetworkTime);
        var connection = new LinkConnection(frames, frames, frames, stream);
        var isOpen = false;
        try
        {
            if (stream is SslStream secure)
            {
                var tls = options.Tls!();
                (tls.TargetHost, tls.ApplicationProtocols) = (name, [SslApplicationProtocol.Http2]);
                await secure.AuthenticateAsClientAsync(tls, ct).ConfigureAwait(false);
            }

            await stream.WriteAsync(FrameStream.Preface, ct).ConfigureAwait(false);
            await frames.WriteAsync(new LinkFrame { Greeting = greeting }, ct).ConfigureAwait(false);
            isOpen = await FrameStream.ReadPrefaceAsync(input, ct).ConfigureAwait(false) && await frames.MoveNext(ct).ConfigureAwait(false);
            return isOpen ? connection : null;
        }
        catch (Exception e) when (e is IOException or AuthenticationException)
        {
            return null;
        }
        finally
        {
            if (!isOpen) await connection.DisposeAsync().ConfigureAwait(false);
        }
    }
}
