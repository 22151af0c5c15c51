using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Hosting.Server.Features;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster.Hosting;

/// <summary>
/// Wraps the application's Kestrel server, so that it can listen before the host starts it. The host starts the server after all hosted services,
/// and a node may replay its log for minutes. The order must stay, because the application's services and endpoints rely on a started node.
/// </summary>
sealed class EarlyWebServer(IServer kestrel, IConfiguration configuration) : IServer
{
    readonly Lock _gate = new();
    bool _isStartedByHost;
    (StartingApplication Application, Task Listening)? _early;

    public IFeatureCollection Features => kestrel.Features;

    /// <summary>Gets the addresses on which the server listens or, before that, those that the application has added to its URLs.</summary>
    public IEnumerable<string> Addresses => Features.Get<IServerAddressesFeature>()?.Addresses ?? [];

    /// <summary>Gets every address that the server may listen on, apart from those that the application's code passes to Kestrel.</summary>
    public IEnumerable<string> ConfiguredAddresses => Addresses.Concat(HostingUrls())
        .Concat(configuration.GetSection("Kestrel:Endpoints").GetChildren().Select(endpoint => endpoint["Url"]).OfType<string>());

    /// <summary>Wraps the registered server if it is Kestrel. Other servers, such as IIS and TestServer, are looked up by their type.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var registered = services.LastOrDefault(service => service.ServiceType == typeof(IServer) && !service.IsKeyedService);
        if (registered?.ImplementationType is not { } type || type.Assembly != typeof(KestrelServer).Assembly) return;
        services[services.IndexOf(registered)] = ServiceDescriptor.Singleton<IServer>(provider =>
            new EarlyWebServer((IServer)ActivatorUtilities.CreateInstance(provider, type), provider.GetRequiredService<IConfiguration>()));
    }

    /// <summary>Starts to listen, unless the host has started the server. An error surfaces when the host does.</summary>
    /// <param name="status">Returns what the application is waiting for.</param>
    public Task ListenEarlyAsync(Func<string> status)
    {
        lock (_gate)
        {
            if (_isStartedByHost || _early is not null) return Task.CompletedTask;
            ApplyConfiguredAddresses();
            var application = new StartingApplication(status);
            _early = (application, kestrel.StartAsync(application, CancellationToken.None));
            return _early.Value.Listening;
        }
    }

    public Task StartAsync<TContext>(IHttpApplication<TContext> application, CancellationToken cancellationToken) where TContext : notnull
    {
        lock (_gate) _isStartedByHost = true;
        if (_early is not { } early) return kestrel.StartAsync(application, cancellationToken);
        early.Application.SwitchTo(application);
        return early.Listening.WaitAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken) => kestrel.StopAsync(cancellationToken);

    public void Dispose() => kestrel.Dispose();

    /// <summary>Sets the addresses as the host does (https://learn.microsoft.com/aspnet/core/fundamentals/servers/kestrel/endpoints).</summary>
    void ApplyConfiguredAddresses()
    {
        if (Features.Get<IServerAddressesFeature>() is not { Addresses: { IsReadOnly: false, Count: 0 } addresses } feature) return;
        var urls = HostingUrls();
        if (urls.Length == 0) return;
        var prefersUrls = configuration[WebHostDefaults.PreferHostingUrlsKey];
        feature.PreferHostingUrls = prefersUrls is "1" || string.Equals(prefersUrls, "true", StringComparison.OrdinalIgnoreCase);
        foreach (var url in urls) addresses.Add(url);
    }

    string[] HostingUrls()
    {
        if (ListOf(WebHostDefaults.ServerUrlsKey) is [_, ..] urls) return urls;
        var http = ListOf(WebHostDefaults.HttpPortsKey).Select(port => $"http://*:{port}");
        return [.. http, .. ListOf(WebHostDefaults.HttpsPortsKey).Select(port => $"https://*:{port}")];
    }

    string[] ListOf(string key) => (configuration[key] ?? "").Split(';', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
}
