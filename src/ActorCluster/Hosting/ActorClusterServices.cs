using ActorCluster.Grains;
using ActorCluster.Hosting;
using ActorCluster.Tables.Typed;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Proto.Cluster;

namespace ActorCluster;

/// <summary>A node in an application of the .NET Generic Host, ASP.NET Core included.</summary>
public static class ActorClusterServices
{
    /// <summary>
    /// Adds a <see cref="ClusterNode"/> that starts and stops with the host, and an <see cref="IGrainCaller"/> and a <see cref="TableClient"/> that call through it. Settings come from
    /// <c>IOptions&lt;ActorClusterOptions&gt;</c>; wrong ones stop the start and are all named.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="options">Settings.</param>
    /// <param name="kinds">The application's replicated grains; <see cref="GrainServices.AddGrains"/> finds them by itself.</param>
    public static IServiceCollection AddActorCluster(
        this IServiceCollection services, Action<ActorClusterOptions> options, Action<GrainKinds>? kinds = null) =>
        services.AddActorCluster(options, kinds, plainKinds: []);

    /// <inheritdoc cref="AddActorCluster(IServiceCollection, Action{ActorClusterOptions}, Action{GrainKinds})"/>
    /// <param name="services">The application's services.</param>
    /// <param name="options">Settings.</param>
    /// <param name="kinds">The application's replicated grains.</param>
    /// <param name="plainKinds">Its plain virtual actors: placed like grains, without replicated state.</param>
    public static IServiceCollection AddActorCluster(
        this IServiceCollection services, Action<ActorClusterOptions> options, Action<GrainKinds>? kinds, IReadOnlyList<ClusterKind> plainKinds)
    {
        services.Configure(options);
        services.TryAddSingleton(provider =>
        {
            var replicated = new GrainKinds();
            kinds?.Invoke(replicated);
            return new HostedKinds(provider, provider.GetServices<GrainClass>(), replicated, plainKinds);
        });
        services.TryAddSingleton(MakeNode);
        services.TryAddSingleton(provider => new NodeWhenJoined(provider));
        services.TryAddSingleton<IGrainCaller>(provider => new NodeGrains(provider.GetRequiredService<NodeWhenJoined>()));
        services.TryAddSingleton(MakeTables);
        services.TryAddSingleton<NodeApi>();
        services.TryAddSingleton(static provider => provider.GetRequiredService<ClusterNode>().GrpcApi);
        services.AddHostedService<BackgroundCollections>();
        return services.AddHostedService<HttpService>().AddHostedService<ClusterNodeService>().AddHostedService<OlderService>();
    }

    /// <inheritdoc cref="AddActorCluster(IServiceCollection, Action{ActorClusterOptions}, Action{GrainKinds})"/>
    /// <param name="services">The application's services.</param>
    /// <param name="section">Settings in the application's configuration: <c>builder.Configuration.GetSection("ActorCluster")</c>.</param>
    /// <param name="options">More settings; they win.</param>
    public static IServiceCollection AddActorCluster(this IServiceCollection services, IConfiguration section, Action<ActorClusterOptions>? options = null)
    {
        services.AddSingleton<IConfigureOptions<ActorClusterOptions>>(new ActorClusterSection(section));
        return services.AddActorCluster(options ?? (static _ => { }));
    }

    static TableClient MakeTables(IServiceProvider provider)
    {
        var node = provider.GetRequiredService<NodeWhenJoined>();
        return new TableClient(async ct => (await node.GetAsync(ct).ConfigureAwait(false)).Tables, NodeApi.TimeOf(provider));
    }

    static ClusterNode MakeNode(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<IOptions<ActorClusterOptions>>().Value;
        var time = provider.GetService<TimeProvider>() ?? TimeProvider.System;
        var unread = provider.GetServices<IConfigureOptions<ActorClusterOptions>>().OfType<ActorClusterSection>().SelectMany(s => s.Problems).ToList();
        if (unread.Count > 0) throw new ActorClusterOptionsException(ActorClusterSettings.Problems(options, unread, time));

        var kinds = provider.GetRequiredService<HostedKinds>();
        return new ClusterNode(options, new ClusterNodeSetup
        {
            Kinds = kinds.Replicated,
            PlainKinds = kinds.Plain,
            Time = time,
            Loggers = provider.GetRequiredService<ILoggerFactory>(),
        });
    }
}
