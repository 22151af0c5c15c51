using ActorCluster.Client.Hosting;
using ActorCluster.Sql.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Sql;

/// <summary>Adds a <see cref="SqlMirror"/> to an application.</summary>
public static class SqlMirrorServices
{
    const string HealthCheckName = "actorcluster-mirror";

    /// <summary>
    /// Runs a mirror as a hosted service, with the health check <c>actorcluster-mirror</c>. Every instance of an application may run it, because
    /// one writes and the others wait. A second call only configures the same mirror.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="configure">Sets at least the archive and the database.</param>
    public static IServiceCollection AddSqlMirror(this IServiceCollection services, Action<SqlMirrorOptions> configure)
    {
        services.Configure(configure);
        if (services.Any(service => service.ServiceType == typeof(SqlMirror))) return services;
        services.AddSingleton(provider => new SqlMirror(
            provider.GetRequiredService<IOptions<SqlMirrorOptions>>().Value,
            provider.GetService<ILogger<SqlMirror>>(),
            time: HostClock.Of(provider)));
        services.AddHostedService<MirrorService>();
        services.AddHealthChecks().AddCheck<MirrorHealthCheck>(HealthCheckName);
        return services;
    }
}
