using ActorCluster.Client.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace ActorCluster.Client;

/// <summary>Registers a cluster client in a .NET Generic Host or ASP.NET Core application that calls a cluster without hosting a node.</summary>
public static class ActorClusterClientServices
{
    /// <summary>
    /// Registers an <see cref="IGrainCaller"/> and the <see cref="ActorClusterClient"/> behind it. The client connects when the application starts.
    /// If no node responds at that time, the application still starts, and later calls retry the connection.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="seeds">The seeds: cluster addresses (host:port), or any other <see cref="SeedSource"/>.</param>
    /// <param name="options">
    /// The client's options, or null for the defaults. The application's logger factory and time provider are used unless the options specify others.
    /// </param>
    public static IServiceCollection AddActorClusterClient(
        this IServiceCollection services, IEnumerable<string> seeds, ActorClusterClientOptions? options = null)
    {
        string[] places = [.. seeds];
        return services.Add(_ => (places, options ?? new()));
    }

    /// <inheritdoc cref="AddActorClusterClient(IServiceCollection, IEnumerable{string}, ActorClusterClientOptions?)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="section">
    /// The configuration section, such as <c>builder.Configuration.GetSection("ActorClusterClient")</c>. It holds <c>Seeds</c> and the settings of
    /// <see cref="ActorClusterClientOptions"/> by name. Invalid settings fail the startup with an error that lists all of them.
    /// </param>
    public static IServiceCollection AddActorClusterClient(this IServiceCollection services, IConfiguration section) =>
        services.Add(_ => new ClientSection(section).Read());

    /// <inheritdoc cref="AddActorClusterClient(IServiceCollection, IEnumerable{string}, ActorClusterClientOptions?)"/>
    /// <param name="services">The application's services.</param>
    /// <param name="connectionString">
    /// Comma-separated seeds, as a .NET Aspire AppHost provides them: <c>builder.Configuration.GetConnectionString("cluster")</c>.
    /// </param>
    /// <param name="options">
    /// The client's options, or null for the defaults. The application's logger factory and time provider are used unless the options specify others.
    /// </param>
    /// <exception cref="ArgumentException">The connection string is null or blank.</exception>
    public static IServiceCollection AddActorClusterClient(
        this IServiceCollection services, string? connectionString, ActorClusterClientOptions? options = null) =>
        string.IsNullOrWhiteSpace(connectionString) && !DesignTime.IsActive
            ? throw StartErrors.Mark(new ArgumentException(
                "the connection string is missing; expected cluster addresses (host:port), separated by commas", nameof(connectionString)))
            : services.AddActorClusterClient(SeedSource.Split(connectionString ?? ""), options);

    static IServiceCollection Add(
        this IServiceCollection services, Func<IServiceProvider, (IReadOnlyList<string> Seeds, ActorClusterClientOptions Options)> read)
    {
        HostStartLogger.AddTo(services);
        services.TryAddSingleton<HostClock>();
        services.AddSingleton(provider =>
        {
            var (seeds, options) = StartErrors.Guard(() => read(provider));
            var loggers = ReferenceEquals(options.Logs, NullLoggerFactory.Instance) ? provider.GetRequiredService<ILoggerFactory>() : options.Logs;
            var time = options.Time == TimeProvider.System ? provider.GetRequiredService<HostClock>().Time : options.Time;
            options = options with { Logs = loggers, Time = time, Filters = [.. options.Filters, .. provider.GetServices<IOutgoingGrainFilter>()] };
            return new ClientConnection(seeds, options, loggers.CreateLogger<ActorClusterClient>());
        });
        // If the application also hosts a node, that node takes precedence as the grain caller.
        services.TryAddSingleton<IGrainCaller>(provider => provider.GetRequiredService<ClientConnection>());
        services.AddSingleton(provider => provider.GetRequiredService<ClientConnection>().GetConnected());
        return DesignTime.IsActive ? services : services.AddHostedService(provider => provider.GetRequiredService<ClientConnection>());
    }
}
