using ActorCluster.Links.Http;
using Edge.Contracts;
using EdgeAgent.Cache;
using EdgeAgent.Data;
using EdgeAgent.Hot;
using EdgeAgent.Limits;
using EdgeAgent.Serving;
using EdgeAgent.Sync;
using EdgeAgent.Wasm;
using Microsoft.Extensions.Configuration.Memory;
using Microsoft.Extensions.Options;

namespace EdgeAgent;

/// <summary>Builds an edge agent that runs in this process.</summary>
public static class AgentApplication
{
    public static WebApplication Create(string[] args)
    {
        var builder = WebApplication.CreateBuilder(args);
        // A default with the lowest precedence. ASP.NET Core's informational logs contain full URLs, including whatever clients put in them.
        var quiet = new MemoryConfigurationSource { InitialData = [new("Logging:LogLevel:Microsoft.AspNetCore", "Warning")] };
        builder.Configuration.Sources.Insert(0, quiet);
        AgentOptionsCheck.ThrowIfUnreadable(builder.Configuration);
        builder.Services.AddOptions<AgentOptions>().BindConfiguration(AgentOptions.Section).ValidateOnStart();
        builder.Services.AddSingleton<IValidateOptions<AgentOptions>, AgentOptionsCheck>();
        builder.Logging.ClearProviders().AddJsonConsole(console => console.UseUtcTimestamp = true);
        AddServices(builder.Services);
        var app = builder.Build();
        var settings = app.Services.GetRequiredService<IOptions<AgentOptions>>().Value;
        app.Urls.Add(settings.Listen);
        app.Urls.Add(settings.Operators);
        app.UseOriginCheck($"{AgentOptions.Section}:AllowedOrigins");
        // Functions have all paths of their port, so operators have another one. Which one, the server knows when it has started.
        var operators = new Lazy<int>(() => BindingAddress.Parse(app.Urls.Last()).Port);
        app.MapWhen(http => http.Connection.LocalPort == operators.Value, MapOperators);
        app.Run(app.Services.GetRequiredService<Gateway>().AnswerAsync);
        return app;
    }

    static void AddServices(IServiceCollection services)
    {
        services.AddSingleton(TimeProvider.System);
        services.AddSingleton<AgentMetrics>().AddSingleton<ModuleStore>().AddSingleton<FunctionStarter>().AddSingleton<Gateway>();
        Add(services, (_, s) => new WasmHost(s.Environment, new HttpFetch(s.Fetch, s.MostBodyBytes)));
        Add(services, (_, s) => new Backoff(s.Retry, Backoff.Default.Longest));
        Add(services, (all, s) => new ArtifactCache(
            Path.Combine(s.DataFolder, "functions"), (long)s.CacheMb << 20, all.GetRequiredService<TimeProvider>()));
        Add(services, (all, s) => new QuotaMeters(Path.Combine(s.DataFolder, "usage.json"), all.GetRequiredService<TimeProvider>()));
        Add(services, (_, s) => new EdgeDatabase(Path.Combine(s.DataFolder, "edge.db")));
        Add(services, (_, s) =>
        {
            var handler = new SocketsHttpHandler { PooledConnectionLifetime = TimeSpan.FromMinutes(5), SslOptions = ControlPlaneTls.OptionsOf(s) };
            var http = new HttpClient(new AnyAddress(s.ControlPlaneNodes, handler));
            (http.BaseAddress, http.Timeout) = (s.ControlPlaneNodes[0], Timeout.InfiniteTimeSpan);
            return new ControlPlaneClient(http);
        });
        Add(services, (all, s) => new HotInstances(
            all.GetRequiredService<WasmHost>(),
            new HotLimits(s.FewestInstances, s.MostInstances, s.IdleFor, (long)s.MemoryMb << 20),
            all.GetRequiredService<TimeProvider>()));
        Add(services, (all, s) => ActivatorUtilities.CreateInstance<Deployer>(all, Path.Combine(s.DataFolder, "state.json"), s.Probation));
        services.AddSingleton<SyncLoop>().AddHostedService(all => all.GetRequiredService<SyncLoop>());
        services.AddSingleton<Notices>().AddHostedService(all => all.GetRequiredService<Notices>());
        services.AddOptions<Microsoft.AspNetCore.Server.Kestrel.Core.KestrelServerOptions>()
            .Configure<IOptions<AgentOptions>>((kestrel, s) =>
                (kestrel.AddServerHeader, kestrel.Limits.MaxRequestBodySize) = (false, s.Value.MostBodyBytes));
    }

    static void Add<T>(IServiceCollection services, Func<IServiceProvider, AgentOptions, T> create)
        where T : class => services.AddSingleton(all => create(all, all.GetRequiredService<IOptions<AgentOptions>>().Value));

    static void MapOperators(IApplicationBuilder app) => app.UseRouting().UseEndpoints(endpoints =>
    {
        endpoints.MapGet("/health", (Deployer deployer, SyncLoop loop, Notices notices) =>
            Results.Json(Health.Of(deployer, loop, notices), EdgeJson.Options));
        endpoints.MapGet("/metrics", (AgentMetrics metrics, HotInstances instances) =>
            Results.Text(metrics.ToText(instances.Count), "text/plain; version=0.0.4"));
    });
}
