using System.IO.Pipelines;
using System.Security.Authentication;
using ActorCluster.Protocol.Links;

namespace ActorCluster.Links.Direct;

/// <summary>Opens a link without HTTP/2, whose layers cost more for each frame than the socket does.</summary>
static class DirectDialer
{
    static readonly StreamPipeReaderOptions Reading = new(bufferSize: 16 * 1024, minimumReadSize: 4 * 1024, leaveOpen: true);

    /// <summary>
    /// Connects and performs the handshake. It returns null if the caller must try gRPC instead: the peer is an HTTP proxy, or it
    /// has rejected the caller for a reason that gRPC reports.
    /// </summary>
    public static async Task<LinkConnection?> TryConnectAsync(string address, LinkGreeting greeting, LinkOptions options, CancellationToken ct)
    {
        LinkConnection? connection = null;
        var isOpen = false;
        try
        {
            var stream = await Dialer.ConnectAsync(address, options, isHttp2: true, ct).ConfigureAwait(false);
            var input = PipeReader.Create(stream, Reading);
            var frames = new FrameStream(input, stream, options, Dialer.NetworkTime);
            connection = new LinkConnection(frames, frames, frames, stream);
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
            if (!isOpen && connection is not null) await connection.DisposeAsync().ConfigureAwait(false);
        }
    }
}
