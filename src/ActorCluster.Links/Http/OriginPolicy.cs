using System.Net;
using ActorCluster.Protocol;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Links.Http;

/// <summary>
/// Protects listeners that require no token from web pages. A browser lets any page send a POST to any address that the browser reaches (cross-site
/// request forgery), and a page whose own host name resolves to the server can also read the responses (DNS rebinding). This class is thread-safe.
/// </summary>
sealed class OriginPolicy
{
    /// <summary>Describes the valid entries of the setting, for error messages.</summary>
    public const string EntryFormat = "origins such as https://ops.example:8443, host names such as node.example, or *, separated by commas";

    const string Any = "*";

    /// <summary>The endings of names that cannot be registered, so that no page on the internet has one.</summary>
    static readonly string[] PrivateDomains = [".svc", ".local", ".internal", ".home.arpa"];

    readonly HashSet<string> _origins = new(StringComparer.OrdinalIgnoreCase);
    readonly HashSet<string> _hosts = new(StringComparer.OrdinalIgnoreCase);
    readonly bool _allowsAny;

    /// <summary>Creates a policy.</summary>
    /// <param name="allowed">The entries. An origin allows that origin and its host, a host name only that host, and * everything.</param>
    /// <exception cref="ArgumentException">An entry is not valid.</exception>
    public OriginPolicy(IEnumerable<string> allowed)
    {
        foreach (var entry in allowed)
        {
            if (!IsValidEntry(entry)) throw new ArgumentException($"'{Printable.Of(entry)}' is not a valid allowed origin; expected {EntryFormat}");
            if (entry == Any)
            {
                _allowsAny = true;
            }
            else if (ParseOrigin(entry) is { } origin)
            {
                var host = origin.HostNameType == UriHostNameType.Dns ? origin.IdnHost : origin.Host;
                _origins.Add(new UriBuilder(origin) { Host = host }.Uri.GetLeftPart(UriPartial.Authority));
                _hosts.Add(host);
            }
            else
            {
                _hosts.Add(entry);
            }
        }
    }

    /// <summary>Gets the name of the setting that holds the allowed entries. Error messages mention it.</summary>
    public string Setting { get; init; } = "AllowedOrigins (--allowed-origins)";

    /// <summary>Gets the host names of the process. If it is null, the Host header is not checked.</summary>
    public IReadOnlyCollection<string>? OwnNames { get; init; }

    /// <summary>Gets whether the process listens beyond loopback, where callers also use the names of their private network.</summary>
    internal bool IsOnNetwork { get; init; }

    /// <summary>Returns whether a text is an origin, a host name or *.</summary>
    public static bool IsValidEntry(string entry) =>
        entry == Any || ParseOrigin(entry) is not null || Uri.CheckHostName(entry) == UriHostNameType.Dns;

    /// <summary>Returns whether a host is localhost or a loopback address.</summary>
    public static bool IsLoopback(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
        || (IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));

    /// <summary>Returns why a request is rejected, or null if it may be served.</summary>
    public string? Check(HttpContext http)
    {
        if (_allowsAny) return null;
        var request = http.Request;
        if (request.Headers.Origin.Count > 0 && !IsTrustedPage(request)) return ForeignOrigin(request);
        if (OwnNames is null) return null;
        var host = HostOf(request).TrimEnd('.');
        if (host.IsEmpty || IPAddress.IsValid(host) || IsKnownName(host.ToString(), OwnNames) || IsNameOnNetwork(http, host.ToString())) return null;
        return $"The host '{Printable.Of(host.ToString())}' is not a name of this server. To allow it, add it to the setting {Setting}.";
    }

    /// <summary>
    /// Returns why a request to a listener that serves no pages and only POST is rejected, or null if it may be served. Browsers send Origin with
    /// every POST, so other clients may use any host name.
    /// </summary>
    public string? CheckWithoutPages(HttpRequest request) =>
        _allowsAny || request.Headers.Origin.Count == 0 || _origins.Contains(request.Headers.Origin.ToString()) ? null : ForeignOrigin(request);

    /// <summary>Returns whether a request comes from a page of the server itself or of a listed origin. The entry * does not count.</summary>
    public bool IsTrustedPage(HttpRequest request)
    {
        var origin = request.Headers.Origin.ToString();
        if (_origins.Contains(origin)) return true;
        // Only the browser can set this header, and it stays correct when a proxy rewrites Host. It is sent over HTTPS and to localhost.
        if (request.Headers["Sec-Fetch-Site"] is [{ } site]) return site == "same-origin";
        var scheme = origin.IndexOf("://", StringComparison.Ordinal);
        return scheme > 0 && origin.AsSpan(scheme + 3).Equals(request.Headers.Host.ToString(), StringComparison.OrdinalIgnoreCase);
    }

    string ForeignOrigin(HttpRequest request) =>
        $"Requests from web pages of the origin '{Printable.Of(request.Headers.Origin.ToString())}' are rejected. "
        + $"To allow them, add the origin to the setting {Setting}.";

    bool IsKnownName(string host, IReadOnlyCollection<string> names) =>
        IsLoopback(host) || _hosts.Contains(host) || names.Contains(host, StringComparer.OrdinalIgnoreCase);

    bool IsNameOnNetwork(HttpContext http, string host)
    {
        // A deployed application has public names that only it knows, and authorizes the node's routes itself.
        var isApplication = ListensBeyondLoopback(http);
        if (isApplication && http.RequestServices.GetService<IHostEnvironment>()?.IsDevelopment() != true) return true;

        // A browser does not complete a handshake for a name that the certificate lacks.
        return (IsOnNetwork || isApplication) && (http.Request.IsHttps || !host.Contains('.')
            || Array.Exists(PrivateDomains, domain => host.EndsWith(domain, StringComparison.OrdinalIgnoreCase)));
    }

    /// <summary>Returns the Host header without its port. It does not allocate, because it runs for every request.</summary>
    static ReadOnlySpan<char> HostOf(HttpRequest request)
    {
        var host = request.Headers.Host.ToString().AsSpan();
        var colon = host.LastIndexOf(':');
        return colon > host.LastIndexOf(']') ? host[..colon] : host;
    }

    /// <summary>Returns whether the request reached an application whose own server also listens on another address.</summary>
    static bool ListensBeyondLoopback(HttpContext http) =>
        http.RequestServices?.GetService<IServer>()?.Features.Get<IServerAddressesFeature>() is { } server
        && server.Addresses.Any(address => !IsLoopback(BindingAddress.Parse(address).Host));

    static Uri? ParseOrigin(string entry) =>
        Uri.TryCreate(entry, UriKind.Absolute, out var uri) && uri is { Scheme: "http" or "https", PathAndQuery: "/", UserInfo: "", Fragment: "" }
            ? uri
            : null;
}
