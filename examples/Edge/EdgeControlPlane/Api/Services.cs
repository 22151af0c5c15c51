using System.Text.Json.Serialization.Metadata;
using Microsoft.Extensions.Diagnostics.HealthChecks;

namespace EdgeControlPlane;

/// <summary>Registers the services that grains and endpoints depend on.</summary>
public static class Services
{
    public static IServiceCollection AddFleetTables(this IServiceCollection services) => services
        .AddTable("syncs", NodeLists.Syncs)
        .AddTable("schemas", SchemaRow.Shape);

    public static IServiceCollection AddFleetRevision(this IServiceCollection services) =>
        services.AddSingleton<FleetRevision>().AddHostedService(provider => provider.GetRequiredService<FleetRevision>());

    /// <param name="services">The application's services.</param>
    /// <param name="section">Configures where modules are stored. The default is a table.</param>
    public static IServiceCollection AddArtifacts(this IServiceCollection services, IConfiguration section)
    {
        services.AddSingleton<ModuleChecker>();
        if (section.GetSection("S3").Get<S3Options>() is not { Endpoint: not null } s3)
            return services.AddTable("artifacts", ArtifactPiece.Shape).AddSingleton<IArtifacts, TableArtifacts>();
        // Report only Degraded: heartbeats and plans still work without the bucket.
        services.AddHealthChecks().AddCheck<S3Artifacts>("s3", HealthStatus.Degraded, timeout: TimeSpan.FromSeconds(2));
        return services.AddSingleton(s3).AddSingleton<S3Artifacts>().AddSingleton<IArtifacts>(provider => provider.GetRequiredService<S3Artifacts>());
    }

    /// <summary>Configures how request bodies are read; see <see cref="RequestJson"/>.</summary>
    public static IServiceCollection AddEdgeJson(this IServiceCollection services)
    {
        services.Configure<RouteHandlerOptions>(routes => routes.ThrowOnBadRequest = true);
        return services.ConfigureHttpJsonOptions(json =>
        {
            EdgeJson.Configure(json.SerializerOptions);
            json.SerializerOptions.AllowDuplicateProperties = false;
            json.SerializerOptions.TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(RequestJson.Apply);
        });
    }
}
