using System.Net.Security;
using System.Security.Authentication;

namespace Proto.Remote.GrpcNet;

/// <summary>Opens connections with TLS. An HTTP handler cannot do that, because its settings are fixed, and certificates are renewed.</summary>
static class TlsDialer
{
    /// <summary>Connects and performs the handshake. The caller owns the stream.</summary>
    /// <param name="connect">Opens a TCP connection to the peer.</param>
    /// <param name="options">The options of this handshake alone.</param>
    /// <param name="allowsPlain">Whether a peer that has no TLS is called again in plain text.</param>
    /// <param name="ct">Cancels the attempt.</param>
    public static async ValueTask<Stream> ConnectAsync(
        Func<ValueTask<Stream>> connect, SslClientAuthenticationOptions options, bool allowsPlain, CancellationToken ct)
    {
        var hasTls = false;
        var validate = options.RemoteCertificateValidationCallback;
        options.RemoteCertificateValidationCallback = (sender, certificate, chain, errors) =>
        {
            hasTls = true;
            return validate?.Invoke(sender, certificate, chain, errors) ?? errors == SslPolicyErrors.None;
        };
        var secure = new SslStream(await connect().ConfigureAwait(false));
        try
        {
            await secure.AuthenticateAsClientAsync(options, ct).ConfigureAwait(false);
            return secure;
        }
        catch (Exception e)
        {
            await secure.DisposeAsync().ConfigureAwait(false);
            if (!allowsPlain || hasTls || e is not (AuthenticationException or IOException)) throw;
        }

        return await connect().ConfigureAwait(false);
    }
}
