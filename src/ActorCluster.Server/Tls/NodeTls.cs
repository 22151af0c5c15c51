using System.Diagnostics.Metrics;
using System.Runtime.CompilerServices;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Access;
using ActorCluster.Raft;
using Microsoft.Extensions.Logging;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>A node's mutual TLS, from its certificate files or else from the cluster's secret. Its HTTP API may use it too.</summary>
sealed class NodeTls : IDisposable
{
    public const string MeterName = "ActorCluster.Tls";

    readonly TlsCredentials? _files;
    readonly MemberCertificates _members;
    readonly PeerCheck _check;
    readonly Meter? _meter;

    /// <summary>The results of checking signatures. A connection has one object for its certificate, and many requests.</summary>
    readonly ConditionalWeakTable<X509Certificate2, StrongBox<bool>> _signed = [];

    NodeTls(TlsOptions tls, string? memberName, TimeProvider time) =>
        (Options, _members, _check) = (tls, new MemberCertificates(memberName), new PeerCheck(tls, time));

    NodeTls(ActorClusterOptions options, TlsCredentials files, TimeProvider time) : this(files.Options, NameOf(options), time)
    {
        _files = files;
        _meter = new Meter(MeterName, null, [new("node", options.Name)]);
        _meter.CreateObservableGauge(
            "actorcluster.tls.certificate.remaining",
            () => (files.ValidUntil - time.GetUtcNow()).TotalSeconds,
            "s",
            "Time until the certificate of this `node` expires");
    }

    /// <summary>Loads or derives the node's TLS, or returns null if it has neither certificate files nor a secret.</summary>
    /// <exception cref="TlsFilesException">The files have changed since the settings were checked, and cannot be used.</exception>
    public static NodeTls? Open(ActorClusterOptions options, TimeProvider time, ILoggerFactory loggers)
    {
        if (FilesOf(options) is { } files) return new NodeTls(options, TlsCredentials.Open(files, time, loggers.CreateLogger<NodeTls>()), time);
        if (AccessSettings.SecretsOf(options) is not [var first, ..] secrets) return null;
        return new NodeTls(DerivedTls.Of(options, secrets), SecretAuthority.MemberName, time)
        {
            Fingerprint = new SecretAuthority(first).Fingerprint,
        };
    }

    /// <summary>Returns the problems in the TLS settings and in the files that they name.</summary>
    public static IEnumerable<OptionProblem> Check(ActorClusterOptions options, TimeProvider time)
    {
        (string Field, string? Path, string What)[] given =
        [
            (nameof(options.TlsCertificate), options.TlsCertificate, "this node's certificate"),
            (nameof(options.TlsKey), options.TlsKey, "the private key of that certificate"),
            (nameof(options.TlsAuthority), options.TlsAuthority, "the authority that signs the certificates of all nodes"),
        ];
        if (given.All(g => string.IsNullOrEmpty(g.Path)))
        {
            if (options.HttpTls != HttpTls.Off && string.IsNullOrEmpty(options.ClusterSecret))
                yield return new(
                    nameof(options.HttpTls),
                    options.HttpTls.ToString().ToLowerInvariant(),
                    "off, unless ClusterSecret is set, or TlsCertificate, TlsKey and TlsAuthority");
            if (!string.IsNullOrEmpty(options.TlsMemberName))
                yield return new(
                    nameof(options.TlsMemberName), options.TlsMemberName, "no value, unless TlsCertificate, TlsKey and TlsAuthority are set");
            yield break;
        }

        foreach (var (field, path, what) in given)
            if (string.IsNullOrEmpty(path)) yield return new(field, null, $"a PEM file with {what}: TLS needs all three files");
        if (NameOf(options) is { } name && Uri.CheckHostName(name) != UriHostNameType.Dns)
        {
            yield return new(nameof(options.TlsMemberName), name, "a DNS name, without a port and without *");
            yield break;
        }

        if (FilesOf(options) is not { } files) yield break;
        foreach (var problem in files.Check(time)) yield return new(given[(int)problem.File].Field, problem.Path, problem.Expected);
    }

    /// <summary>Gets the fingerprint of the secret's authority, or null if the node has its own certificate.</summary>
    public string? Fingerprint { get; private init; }

    /// <summary>Gets the time until which other nodes accept this node's certificate, or null if it does not expire.</summary>
    public DateTimeOffset? ValidUntil => _files?.ValidUntil;

    /// <summary>Gets the warnings about the certificate and its files.</summary>
    public NodeCondition[] Conditions => _files is not { } files ? [] :
    [
        new("certificate_expiring", _ => files.NeedsRenewal
            ? FormattableString.Invariant($"its TLS certificate expires at {ValidUntil:u}; from then on, others reject its new connections")
            : null),
        new("tls_files_invalid", _ => files.FilesProblem is { } problem
            ? $"its TLS files cannot be used, so it keeps its previous certificate and could not restart: {problem}"
            : null),
    ];

    /// <summary>Gets the options that require a certificate of the authority from every peer.</summary>
    public TlsOptions Options { get; }

    /// <summary>Returns why the certificate of a handshake is not that of the member at an address, or null. Members have full access.</summary>
    public string? Refusal(X509Certificate2? certificate, string address)
    {
        if (certificate is null) return "it has no certificate";
        return HostPort.TryParse(address, out var member) ? _members.Lacks(certificate, member.Host) : $"'{address}' is not a valid address";
    }

    /// <summary>Returns whether a certificate is a member's. It may come from an application's web server, which trusts other authorities.</summary>
    public bool IsOfMember(X509Certificate2 certificate, IEnumerable<string> addresses) =>
        addresses.Any(address => Refusal(certificate, address) is null)
        && _signed.GetValue(certificate, unknown => new(_check.IsSigned(unknown))).Value;

    /// <summary>Returns the TLS options for the HTTP API's listener, or null for plain HTTP.</summary>
    public TlsOptions? ForHttp(HttpTls asked) => asked == HttpTls.Off ? null : Options with { RequireClientCertificate = asked == HttpTls.Mutual };

    public void Dispose()
    {
        _meter?.Dispose();
        _files?.Dispose();
    }

    static TlsFiles? FilesOf(ActorClusterOptions options)
    {
        if (string.IsNullOrEmpty(options.TlsCertificate) || string.IsNullOrEmpty(options.TlsKey) || string.IsNullOrEmpty(options.TlsAuthority))
            return null;
        var members = new MemberCertificates(NameOf(options));
        // Without a callable address there is no name to check, and the validator reports Advertise instead.
        var host = HostPort.TryParse(options.AdvertisedAddress, out var called) && !called.IsAnyAddress ? called.Host : null;
        return new TlsFiles(options.TlsCertificate, options.TlsKey, options.TlsAuthority)
        {
            PeerName = NameOf(options),
            // An application node connects as a client does, so its certificate need not name a member.
            Expects = options.Storage ? certificate => members.Lacks(certificate, host) ?? NoAddress(certificate, options) : null,
        };
    }

    /// <summary>
    /// Checks for an IP address in the certificate. DNS seeds are called by IP address, so without one every node's first call would fail name
    /// validation.
    /// </summary>
    static string? NoAddress(X509Certificate2 certificate, ActorClusterOptions options)
    {
        if (NameOf(options) is not null || !options.Seeds.Any(seed => SeedSource.TryParse(seed, out var source) && source is DnsSeeds)) return null;
        return certificate.Extensions.OfType<X509SubjectAlternativeNameExtension>().SelectMany(names => names.EnumerateIPAddresses()).Any()
            ? null
            : "it contains no IP address, but dns: seeds are called by IP address; add one, or set TlsMemberName to a name that all nodes share";
    }

    static string? NameOf(ActorClusterOptions options) => string.IsNullOrEmpty(options.TlsMemberName) ? null : options.TlsMemberName;
}
