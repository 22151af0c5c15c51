using System.Net;
using System.Net.Security;
using System.Security.Authentication;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Server.Kestrel.Https;
using Microsoft.Extensions.Logging;

namespace Proto.Remote.GrpcNet;

/// <summary>Handles the server side of TLS handshakes.</summary>
sealed partial class TlsListener(TlsOptions options, TimeProvider time, ILogger logger)
{
    /// <summary>The first byte of every TLS connection: the content type of a handshake record (RFC 8446, section 5.1).</summary>
    const byte HandshakeRecord = 22;

    readonly PeerCheck _check = new(options, time);
    readonly OwnCertificate _certificate = new(options.Certificate!, options.Intermediates);
    readonly Dictionary<string, OwnCertificate> _byName = options.CertificatesByName.ToDictionary(
        named => named.Key, named => new OwnCertificate(() => named.Value, intermediates: null), StringComparer.OrdinalIgnoreCase);

    // Rejections are logged at a limited rate, because any caller that can reach the port can trigger them.
    readonly LogThrottle _refusals = new(time, limit: 10, TimeSpan.FromSeconds(10));

    public TlsHandshakeCallbackOptions Handshakes() => new()
    {
        HandshakeTimeout = options.HandshakeTimeout,
        OnConnection = context => ValueTask.FromResult(AnswerTo(context.Connection.RemoteEndPoint, context.ClientHelloInfo.ServerName)),
    };

    /// <summary>Creates middleware that distinguishes TLS from plain text.</summary>
    /// <param name="handshake">Serves the callers with TLS.</param>
    /// <param name="plain">Serves the others. If it is null, they are rejected and logged, because their handshake would fail silently.</param>
    public ConnectionDelegate ByFirstByte(ConnectionDelegate handshake, ConnectionDelegate? plain) => async connection =>
    {
        if (await FirstByteAsync(connection).ConfigureAwait(false) is not { } first) return; // The caller disconnected or timed out.
        if (first == HandshakeRecord) await handshake(connection).ConfigureAwait(false);
        else if (plain is not null) await plain(connection).ConfigureAwait(false);
        else if (_refusals.TryEnter(out var suppressed)) LogRefused(logger, connection.RemoteEndPoint, "it does not use TLS", suppressed);
    };

    async Task<byte?> FirstByteAsync(ConnectionContext connection)
    {
        using var timeout = new CancellationTokenSource(options.HandshakeTimeout, time);
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, connection.ConnectionClosed);
        var input = connection.Transport.Input;
        try
        {
            var read = await input.ReadAsync(ended.Token).ConfigureAwait(false);
            byte? first = read.Buffer.IsEmpty ? null : read.Buffer.FirstSpan[0];
            input.AdvanceTo(read.Buffer.Start);
            return first;
        }
        catch (Exception e) when (e is IOException || (e is OperationCanceledException && ended.IsCancellationRequested))
        {
            return null;
        }
    }

    SslServerAuthenticationOptions AnswerTo(EndPoint? caller, string? serverName) => new()
    {
        ServerCertificateContext = _byName.GetValueOrDefault(serverName ?? "", _certificate).Context,
        EnabledSslProtocols = SslProtocols.Tls12 | SslProtocols.Tls13,
        ClientCertificateRequired = options.RequireClientCertificate,
        CertificateChainPolicy = _check.Policy(),
        // A resumed session would reuse the validation result of an earlier handshake.
        AllowTlsResume = false,
        AllowRenegotiation = false,
        RemoteCertificateValidationCallback = (_, certificate, chain, errors) =>
        {
            if (!options.RequireClientCertificate || (certificate is null && options.AllowsPlain is not null)) return true;
            if (_check.Refusal(certificate, chain, errors) is not { } reason) return true;
            if (_refusals.TryEnter(out var suppressed)) LogRefused(logger, caller, reason, suppressed);
            return false;
        },
    };

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "TLS: the caller at {Caller} was rejected: {Reason} ({Suppressed} earlier rejections were not logged)")]
    static partial void LogRefused(ILogger logger, EndPoint? caller, string reason, int suppressed);
}
