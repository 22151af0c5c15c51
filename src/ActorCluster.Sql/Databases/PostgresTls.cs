using System.Net.Security;
using System.Security.Authentication;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Npgsql;

namespace ActorCluster.Sql.Databases;

/// <summary>
/// Verifies a server as libpq does (https://www.postgresql.org/docs/current/libpq-ssl.html). Npgsql ignores the root certificate in the modes
/// below verify-ca, and accepts every public certificate for verify-ca without one.
/// </summary>
/// <param name="Mode">The value of sslmode.</param>
/// <param name="Root">The value of sslrootcert, or null.</param>
/// <param name="Defaults">The directory of libpq's default files, or null.</param>
/// <param name="Protocols">The allowed versions of TLS.</param>
/// <param name="SendsCertificate">Whether a client certificate may be sent.</param>
/// <param name="ChecksRevocation">Npgsql's setting Check Certificate Revocation.</param>
sealed record PostgresTls(SslMode Mode, string? Root, string? Defaults, SslProtocols Protocols, bool SendsCertificate, bool ChecksRevocation)
{
    const string SystemRoots = "system";

    /// <summary>Moves the verification out of Npgsql's settings, which afterward say only whether TLS is used.</summary>
    /// <exception cref="SqlMirrorException">The settings contradict each other.</exception>
    public static PostgresTls TakeOver(NpgsqlConnectionStringBuilder settings, Dictionary<string, string> values, Func<string, string?> environment)
    {
        var root = settings.RootCertificate;
        var mode = settings.ShouldSerialize("SSL Mode") ? settings.SslMode
            : root == SystemRoots ? SslMode.VerifyFull
            : values.GetValueOrDefault("requiressl") == "1" ? SslMode.Require
            : SslMode.Prefer;
        if (root == SystemRoots && mode != SslMode.VerifyFull)
            throw new SqlMirrorException("with sslrootcert=system, a weaker sslmode would accept any public certificate; use sslmode=verify-full");
        if (settings.SslNegotiation == SslNegotiation.Direct && mode < SslMode.Require)
            throw new SqlMirrorException("sslnegotiation=direct cannot fall back to plain text; use sslmode=require or a stronger one");

        // Channel binding needs TLS, so a second attempt in plain text would only hide the error of the first.
        if (settings.ChannelBinding == ChannelBinding.Require && mode is SslMode.Allow or SslMode.Prefer) mode = SslMode.Require;

        // A server has no TLS on its Unix socket, so libpq ignores sslmode there.
        var isLocal = settings.Host!.Split(',').All(host => host.Trim() is ['/' or '@', ..] or [_, ':', '/' or '\\', ..]);
        settings.SslMode = isLocal ? SslMode.Disable : mode > SslMode.Require ? SslMode.Require : mode;
        settings.RootCertificate = null;
        if (isLocal) settings.SslNegotiation = SslNegotiation.Postgres;

        var (variable, folder) = OperatingSystem.IsWindows() ? ("APPDATA", "postgresql") : ("HOME", ".postgresql");
        var defaults = environment(variable) is { Length: > 0 } home ? Path.Combine(home, folder) : null;
        var sendsCertificate = values.GetValueOrDefault("sslcertmode") != "disable";
        return new(mode, root, defaults, ProtocolsOf(values), sendsCertificate, settings.CheckCertificateRevocation);
    }

    /// <summary>Prepares one handshake. It reads the files each time, so that they can be replaced.</summary>
    /// <exception cref="NpgsqlException">The server cannot be verified as the settings demand.</exception>
    public void Configure(SslClientAuthenticationOptions options)
    {
        options.EnabledSslProtocols = Protocols;
        if (!SendsCertificate) options.ClientCertificateContext = null;
        var root = Root ?? FindDefault("root.crt");
        if (root is null && Mode == SslMode.VerifyCA)
            throw new NpgsqlException("sslmode=verify-ca needs a root certificate; set sslrootcert to its file, or use sslmode=verify-full");
        if (root is null && Mode != SslMode.VerifyFull) return;

        var revocation = ChecksRevocation ? X509RevocationMode.Online : X509RevocationMode.NoCheck;
        options.CertificateRevocationCheckMode = revocation;
        if (root is not (null or SystemRoots))
        {
            if (FindDefault("root.crl") is { } list)
                throw new NpgsqlException($"{list} is the default of sslcrl, which is not supported by the mirror; run the mirror without that file");
            var certificates = Read(root);
            options.CertificateChainPolicy = new() { TrustMode = X509ChainTrustMode.CustomRootTrust, RevocationMode = revocation };
            options.CertificateChainPolicy.CustomTrustStore.AddRange(certificates);
            options.CertificateChainPolicy.ExtraStore.AddRange(certificates);
        }

        var ignored = Mode == SslMode.VerifyFull ? SslPolicyErrors.None : SslPolicyErrors.RemoteCertificateNameMismatch;
        options.RemoteCertificateValidationCallback = (_, _, chain, errors) => (errors & ~ignored) switch
        {
            SslPolicyErrors.None => true,
            SslPolicyErrors.RemoteCertificateNameMismatch =>
                throw new AuthenticationException($"the server's certificate does not name {options.TargetHost}; connect to a host that it names"),
            _ => throw new AuthenticationException($"the server's certificate is not valid for sslrootcert={root ?? SystemRoots} "
                + $"({string.Join(", ", chain?.ChainStatus.Select(status => status.Status) ?? [])}); check the host and sslrootcert"),
        };
    }

    /// <summary>As in libpq, the default minimum is TLS 1.2. The mirror also keeps it if a lower one is allowed.</summary>
    static SslProtocols ProtocolsOf(Dictionary<string, string> values) =>
        (values.GetValueOrDefault("ssl_min_protocol_version"), values.GetValueOrDefault("ssl_max_protocol_version")) switch
        {
            ("TLSv1.3", "TLSv1.2") => throw new SqlMirrorException("ssl_min_protocol_version is above ssl_max_protocol_version; change one of them"),
            ("TLSv1.3", _) => SslProtocols.Tls13,
            (_, "TLSv1.2") => SslProtocols.Tls12,
            _ => SslProtocols.Tls12 | SslProtocols.Tls13,
        };

    /// <summary>libpq skips the verification if the file is missing, but a mistyped path must not turn it off.</summary>
    static X509Certificate2Collection Read(string path)
    {
        try
        {
            X509Certificate2Collection certificates = [];
            certificates.ImportFromPemFile(path);
            return certificates.Count > 0 ? certificates : X509CertificateLoader.LoadPkcs12CollectionFromFile(path, password: null);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new NpgsqlException($"sslrootcert={path} cannot be read; expected a PEM file with root certificates", e);
        }
    }

    string? FindDefault(string name) => Defaults is not null && Path.Combine(Defaults, name) is var path && File.Exists(path) ? path : null;
}
