using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Links.Http;

/// <summary>Applies an <see cref="OriginPolicy"/> to the endpoints of an ASP.NET Core application.</summary>
public static class OriginCheckExtensions
{
    /// <summary>
    /// Adds middleware that returns 403 to web pages of other origins and, if the application listens only on loopback, to requests for a host name
    /// other than localhost and the machine's own. Use it for endpoints that do not authenticate their callers.
    /// </summary>
    /// <param name="app">The application.</param>
    /// <param name="setting">The configuration key that allows other origins and host names, as an array or separated by commas.</param>
    /// <exception cref="ArgumentException">An entry of the setting is not valid.</exception>
    public static IApplicationBuilder UseOriginCheck(this IApplicationBuilder app, string setting = "ActorCluster:AllowedOrigins")
    {
        var section = app.ApplicationServices.GetRequiredService<IConfiguration>().GetSection(setting);
        var text = section.Value is { Length: > 0 } value ? value : string.Join(',', section.GetChildren().Select(item => item.Value));
        var allowed = text.Split(',', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries);
        var policy = new OriginPolicy(allowed) { Setting = setting, OwnNames = [Dns.GetHostName()] };
        return app.Use((http, next) => policy.Check(http) is { } reason ? OriginRejection.WriteAsync(http, reason) : next(http));
    }
}
