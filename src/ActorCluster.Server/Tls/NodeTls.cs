using System.Diagnostics.Metrics;
using System.Security.Cryptography.X509Certificates;
using ActorCluster.Links;
using ActorCluster.Raft.Actors;
using Microsoft.Extensions.Logging;
using Proto;
using Proto.Remote;
using Proto.Remote.GrpcNet;

namespace ActorCluster;

/// <summary>A node's mutual TLS: for its remote, for snapshots, which share the remote's port, and optionally for its HTTP API.</summary>
sealed class NodeTls : IDisposable
{
    public const string MeterName = "ActorCluster.Tls";

    readonly TlsCredentials _credentials;
    readonly MemberCertificates _members;
    readonly TimeProvider _time;
    readonly Meter _meter;

    NodeTls(ActorClusterOptions options, TlsCredentials credentials, TimeProvider time)
    {
        _credentials = credentials;
        _members = new MemberCertificates(NameOf(options));
        _time = time;
        _meter = new Meter(MeterName, null, [new("node", options.Name)]);
        _meter.CreateObservableGauge(
            "actorcluster.tls.certificate.remaining",
            () => (_credentials.ValidUntil - _time.GetUtcNow()).TotalSeconds,
            "s",
            "Time until the certificate of this `node` expires");
    }

    /// <summary>Loads the node's TLS files, or returns null if TLS is not configured.</summary>
    /// <exception cref="TlsFilesException">The files have changed since the settings were checked, and cannot be used.</exception>
    public static NodeTls? Open(ActorClusterOptions options, TimeProvider time, ILoggerFactory loggers) =>
        FilesOf(options) is { } files ? new NodeTls(options, TlsCredentials.Open(files, time, loggers.CreateLogger<NodeTls>()), time) : null;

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
            if (options.HttpTls != HttpTls.Off)
                yield return new(
                    nameof(options.HttpTls),
                    options.HttpTls.ToString().ToLowerInvariant(),
                    "off, unless TlsCertificate, TlsKey and TlsAuthority are set");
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

    /// <summary>
    /// Requires every peer to present a certificate signed by the authority. A peer that claims to be a member needs a member's certificate
    /// (<see cref="MemberCertificates"/>), because members have full access.
    /// </summary>
    public RemoteConfig Secure(RemoteConfig remote, ActorSystem system) =>
        remote.WithConnections(system, _credentials.Options, _time).WithConnectionFilter(IsAuthenticPeer);

    /// <summary>Gets the time until which other nodes accept this node's certificate.</summary>
    public DateTimeOffset ValidUntil => _credentials.ValidUntil;

    /// <summary>Gets the warnings about the certificate and its files.</summary>
    public NodeCondition[] Conditions =>
    [
        new("certificate_expiring", _ => _credentials.NeedsRenewal
            ? FormattableString.Invariant($"its TLS certificate expires at {ValidUntil:u}; from then on, others reject its new connections")
            : null),
        new("tls_files_invalid", _ => _credentials.FilesProblem is { } problem
            ? $"its TLS files cannot be used, so it keeps its previous certificate and could not restart: {problem}"
            : null),
    ];

    /// <summary>Gets the TLS options for this node's links.</summary>
    public TlsOptions Options => _credentials.Options;

    /// <summary>
    /// Returns why a caller is rejected, or null if it is accepted. A caller that claims to be a node needs the certificate of the node at that
    /// address.
    /// </summary>
    public string? Refusal(LinkPeer caller)
    {
        if (!caller.IsNode) return null;
        if (caller.Certificate is null) return "it has no certificate";
        return HostPort.TryParse(caller.Address, out var member)
            ? _members.Lacks(caller.Certificate, member.Host)
            : $"'{caller.Address}' is not a valid address";
    }

    /// <summary>Returns whether a certificate signed by the authority belongs to the member at a host.</summary>
    public bool IsOfMember(X509Certificate2 certificate, string host) => _members.Lacks(certificate, host) is null;

    /// <summary>Returns the TLS options for the HTTP API's listener, or null for plain HTTP.</summary>
    public TlsOptions? ForHttp(HttpTls asked) => asked == HttpTls.Off
        ? null
        : _credentials.Options with { RequireClientCertificate = asked == HttpTls.Mutual };

    public void Dispose()
    {
        _meter.Dispose();
        _credentials.Dispose();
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

    bool IsAuthenticPeer(IncomingConnection connection)
    {
        if (connection.IsClient) return true;
        return connection.Certificate is { } certificate && HostPort.TryParse(connection.MemberAddress, out var member)
            && _members.Lacks(certificate, member.Host) is null;
    }
}
