using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>
/// Handles an application that does not map the API, but listens on the port that <see cref="ActorClusterOptions.Http"/> names, as under the Helm
/// chart. The node serves only its probes there, because the rest of the API would expose all data to the application's callers.
/// </summary>
sealed class SharedHttpPort(IServiceProvider services) : IStartupFilter
{
    bool _isShared;

    /// <summary>Returns whether the application's web server has the address. If so, it serves the probes from its start on.</summary>
    /// <param name="http">The address of the node's HTTP API.</param>
    /// <param name="status">Returns what the application is waiting for.</param>
    public async Task<bool> TryShareAsync(HostPort http, Func<string> status)
    {
        if (http.Port == 0 || services.GetService<IServer>() is not EarlyWebServer server) return false;
        if (!server.ConfiguredAddresses.Any(address => Overlaps(address, http))) return false;

        // The application's code can override the configured addresses, and Kestrel reveals that only when it listens.
        await server.ListenEarlyAsync(status).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        _isShared = server.Addresses.Any(address => Overlaps(address, http));
        return _isShared;
    }

    /// <summary>The probes precede the application's middleware, which could redirect them, require a user or return a fallback page.</summary>
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => !_isShared ? next : app =>
    {
        var probes = services.GetRequiredService<AnonymousProbes>();
        var served = AnonymousProbes.All.ToDictionary(probe => probe.Path, StringComparer.OrdinalIgnoreCase);
        app.Use((http, application) => IsRead(http.Request) && served.TryGetValue(http.Request.Path.Value ?? "", out var probe)
            ? probes.WriteAsync(http, probe)
            : application(http));
        next(app);

        // The application's own health endpoints may check more than the node.
        foreach (var endpoint in services.GetService<EndpointDataSource>()?.Endpoints.OfType<RouteEndpoint>() ?? [])
            served.Remove("/" + endpoint.RoutePattern.RawText?.Trim('/'));
    };

    static bool IsRead(HttpRequest request) => HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method);

    static bool Overlaps(string url, HostPort http)
    {
        var web = BindingAddress.Parse(url);
        if (web.Port != http.Port) return false;
        return http.IsAnyAddress || AddressOf(web.Host) is not { } address || address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)
            || address.Equals(AddressOf(http.Host));
    }

    /// <summary>Returns null for any other host name, for which Kestrel listens on every interface.</summary>
    static IPAddress? AddressOf(string host) =>
        host.Equals("localhost", StringComparison.OrdinalIgnoreCase) ? IPAddress.Loopback
        : IPAddress.TryParse(host, out var address) ? address
        : null;
}
