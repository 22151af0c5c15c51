using ActorCluster.Client.Hosting;
using ActorCluster.Grains;
using ActorCluster.Grains.Turns;
using ActorCluster.Hosting;
using ActorCluster.Raft.Storage;
using ActorCluster.Rehearsals;
using ActorCluster.Tables.Typed;
using Microsoft.AspNetCore.Hosting;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.DependencyInjection.Extensions;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using Proto.Cluster;

namespace ActorCluster;

/// <summary>Extension methods that host a node in a .NET Generic Host application, including ASP.NET Core.</summary>
public static class ActorClusterServices
{
    /// <summary>
    /// Adds a <see cref="ClusterNode"/> that starts and stops with the host, and an <see cref="IGrainCaller"/> and a <see cref="TableClient"/> that
    /// call through it. Settings come from <c>IOptions&lt;ActorClusterOptions&gt;</c>; if any are invalid, startup fails and lists all of them. In
    /// the Development environment, an application without cluster settings runs a one-node cluster on loopback.
    /// </summary>
    /// <param name="services">The application's services.</param>
    /// <param name="options">Configures the node's settings.</param>
    /// <param name="kinds">Registers the application's replicated grains. <see cref="GrainServices.AddGrains"/> discovers them automatically.</param>
    public static IServiceCollection AddActorCluster(
        this IServiceCollection services, Action<ActorClusterOptions> options, Action<GrainKinds>? kinds = null) =>
        services.AddActorCluster(options, kinds, plainKinds: []);

    /// <inheritdoc cref="AddActorCluster(IServiceCollection, Action{ActorClusterOptions}, Action{GrainKinds})"/>
    /// <param name="services">The application's services.</param>
    /// <param name="options">Configures the node's settings.</param>
    /// <param name="kinds">Registers the application's replicated grains.</param>
    /// <param name="plainKinds">The application's plain virtual actors, which are placed like grains but have no replicated state.</param>
    public static IServiceCollection AddActorCluster(
        this IServiceCollection services, Action<ActorClusterOptions> options, Action<GrainKinds>? kinds, IReadOnlyList<ClusterKind> plainKinds)
    {
        services.Configure(options);
        services.AddSingleton(new KindsArgument(kinds is not null || plainKinds.Count > 0));
        services.TryAddSingleton(provider =>
        {
            var replicated = new GrainKinds();
            kinds?.Invoke(replicated);
            var added = provider.GetRequiredService<ProtoActorOptions>().Kinds;
            var singletons = services.Where(service => service.Lifetime == ServiceLifetime.Singleton).Select(service => service.ServiceType);
            return new HostedKinds(provider, provider.GetServices<GrainClass>(), replicated, [.. plainKinds, .. added])
            {
                // The node creates each grain's logger itself.
                SharedServices = new SharedServices(singletons.Append(typeof(ILogger)), provider),
            };
        });
        if (plainKinds.Count > 0) ProtoActorServices.AddMessagesOf(services, options.Method.Module.Assembly);
        HostStartLogger.AddTo(services);
        services.TryAddSingleton(TimeProvider.System);
        services.TryAddSingleton<HostClock>();
        services.TryAddSingleton<ApplicationReadiness>();
        EarlyWebServer.AddTo(services);
        services.TryAddSingleton<DevelopmentCluster>();
        services.TryAddSingleton(static provider => DesignTime.IsActive ? CreateIdleNode() : StartErrors.Guard(() => MakeNode(provider)));
        services.TryAddSingleton(provider => new NodeWhenJoined(provider));
        services.TryAddSingleton<IGrainCaller>(provider => new NodeGrains(provider.GetRequiredService<NodeWhenJoined>()));
        services.TryAddSingleton(MakeTables);
        services.TryAddSingleton<NodeApi>();
        services.TryAddSingleton<AnonymousProbes>();
        services.TryAddSingleton<SharedHttpPort>();
        services.TryAddEnumerable(
            ServiceDescriptor.Singleton<IStartupFilter, SharedHttpPort>(static provider => provider.GetRequiredService<SharedHttpPort>()));
        services.TryAddSingleton(static provider => provider.GetRequiredService<ClusterNode>().GrpcApi);
        ProtoActorServices.AddTo(services);
        if (DesignTime.IsRehearsal) RehearsalCommand.AwaitHost();
        if (DesignTime.IsActive) return services;

        EarlierServices.AddTo(services);
        services.TryAddSingleton<NodeLifetime>();
        services.AddHostedService<BackgroundCollections>();

        // Services stop in reverse order, and the requests of both servers need the node. HttpService starts in an earlier phase.
        services.AddHostedService<ClusterNodeService>().AddHostedService<HttpService>().AddHostedService<LegacyService>();
        services.AddHostedService(static provider => provider.GetRequiredService<ApplicationReadiness>());
        ProtoActorServices.AddShutdownTo(services);
        return services.AddHostedService<DataDirectoryWatches>(); // after the node, which creates the directory
    }

    /// <inheritdoc cref="AddActorCluster(IServiceCollection, Action{ActorClusterOptions}, Action{GrainKinds})"/>
    /// <param name="services">The application's services.</param>
    /// <param name="section">The configuration section with the settings, such as <c>builder.Configuration.GetSection("ActorCluster")</c>.</param>
    /// <param name="options">Configures further settings, which override those in the section.</param>
    public static IServiceCollection AddActorCluster(
        this IServiceCollection services, IConfiguration section, Action<ActorClusterOptions>? options = null)
    {
        services.AddSingleton<IConfigureOptions<ActorClusterOptions>>(new ActorClusterSection(section));
        return services.AddActorCluster(options ?? (static _ => { }));
    }

    static TableClient MakeTables(IServiceProvider provider)
    {
        var node = provider.GetRequiredService<NodeWhenJoined>();
        return new TableClient(async ct => (await node.GetAsync(ct).ConfigureAwait(false)).Tables, NodeApi.TimeOf(provider));
    }

    /// <summary>Creates a node that never starts, so that a design-time tool can create the services that depend on one without settings.</summary>
    static ClusterNode CreateIdleNode()
    {
        const string Unused = "127.0.0.1:4050";
        var options = new ActorClusterOptions { Name = "design-time", Listen = Unused, Seeds = [Unused], Expect = 1 };
        options.DataDirectory = ActorClusterOptions.InMemory;
        return new ClusterNode(options, new ClusterNodeSetup());
    }

    static ClusterNode MakeNode(IServiceProvider provider)
    {
        var options = provider.GetRequiredService<IOptions<ActorClusterOptions>>().Value;
        var time = NodeApi.TimeOf(provider);
        var loggers = provider.GetRequiredService<ILoggerFactory>();
        var sections = provider.GetServices<IConfigureOptions<ActorClusterOptions>>().OfType<ActorClusterSection>().ToList();
        var section = sections.LastOrDefault();
        var ignored = section is not null && provider.GetService<IConfiguration>() is { } root ? new IgnoredSettings(root, section, options) : null;
        ignored?.Log(loggers.CreateLogger<ClusterNode>());
        var development = provider.GetRequiredService<DevelopmentCluster>();
        development.Complete(options);
        if (ActorClusterSettings.Problems(options, [.. sections.SelectMany(s => s.Problems)], time) is { Count: > 0 } problems)
            throw StartErrors.Mark(new ActorClusterOptionsException(problems, Describe, development.Advice(options)));

        var isDevelopment = provider.GetService<IHostEnvironment>()?.IsDevelopment() == true;
        if (isDevelopment || provider.GetService<TestNode>() is not null)
            options.Grains = options.Grains with { VerifiesGetters = true };

        var kinds = provider.GetRequiredService<HostedKinds>();
        var readiness = provider.GetRequiredService<ApplicationReadiness>();
        return new ClusterNode(options, new ClusterNodeSetup
        {
            WhyUnready = () => readiness.WhyUnready,
            Kinds = kinds.Replicated,
            PlainKinds = kinds.Plain,
            ProtoActors = provider.GetRequiredService<ProtoActorOptions>(),
            Time = time,
            Files = provider.GetService<IFileSystem>() ?? OsFileSystem.Instance,
            Loggers = loggers,
            IsDevelopment = isDevelopment,
            IgnoredProtection = ignored?.Unprotected,
            Warnings = provider.GetServices<INodeWarning>,
        })
        {
            Lifetime = provider.GetRequiredService<NodeLifetime>(),
        };

        // The flags of the standalone node do not work in an application, so the message does not name them.
        string Describe(OptionProblem problem) =>
            problem.Describe((sections.Find(s => s.Problems.Contains(problem)) ?? section)?.KeyOf(problem.Field) ?? problem.Field);
    }
}
