using ActorCluster.Client.Hosting;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Supplies the settings of a one-node cluster on loopback to an application that runs in the Development environment and does not configure its
/// node. It holds the data directory and the ports that it chose until the application's services are disposed.
/// </summary>
sealed partial class DevelopmentCluster(
    ILoggerFactory logs, HostClock clock, IOptions<ActorClusterOptions> configured, IHostEnvironment? environment = null) : IDisposable
{
    /// <summary>The port at which actorctl and clients look for a cluster by default.</summary>
    const int ClusterPort = 4050;

    /// <summary>
    /// The first port tried for the dashboard. It is not 8080, because the application's own web server often opens that port later.
    /// </summary>
    const int HttpPort = 4180;

    /// <summary>How long the host's start waits for the first elections. The application's web server already listens.</summary>
    static readonly TimeSpan LongestWait = TimeSpan.FromSeconds(10);

    readonly ILogger _log = logs.CreateLogger<DevelopmentCluster>();
    readonly List<LoopbackPort> _ports = [];
    DevelopmentDirectory? _directory;
    ActorClusterOptions? _options;

    /// <summary>Whether the application runs a development cluster. This is decided before <see cref="Complete"/> changes the settings.</summary>
    public bool IsEnabled { get; } = environment?.IsDevelopment() == true && IsUnconfigured(configured.Value);

    /// <summary>Whether this class chose the HTTP port. The node then opens it even if the application also maps the API.</summary>
    public bool HasChosenHttp { get; private set; }

    /// <summary>
    /// In the Development environment, fills in the node's name, addresses and data directory if none of them is set.
    /// </summary>
    /// <exception cref="IOException">No port is free, or the data directory cannot be created.</exception>
    public void Complete(ActorClusterOptions options)
    {
        if (environment?.IsDevelopment() != true) return;
        if (!IsUnconfigured(options)) return;
        _directory = DevelopmentDirectory.Open(environment);
        var listen = TakePort(ClusterPort);
        HasChosenHttp = options.Http is null;
        options.Http ??= TakePort(HttpPort);
        (options.Name, options.Listen, options.Seeds, options.Expect, options.DataDirectory) = ("dev", listen, [listen], 1, _directory.Path);
        _options = options;
    }

    /// <summary>Returns advice for a user whose node has no settings at all, or null if it has some.</summary>
    public string? Advice(ActorClusterOptions options) => IsUnconfigured(options)
        ? $"The application has no cluster settings, and its environment is {environment?.EnvironmentName ?? "unknown"}. Set "
            + "DOTNET_ENVIRONMENT=Development to run a one-node cluster on this machine, or add the settings to its configuration."
        : null;

    /// <summary>Logs where the development cluster can be reached, if one runs. The dashboard's address follows the entries of the start.</summary>
    public async Task AnnounceAsync(ClusterNode node, CancellationToken ct)
    {
        if (_options is null || _directory is null) return;
        LogRunning(_options.Listen, _directory.Path);
        if (!_directory.IsFirst) LogSeparate();
        if (string.IsNullOrEmpty(_options.Http)) return;
        var url = $"{(node.HttpTls is null ? "http" : "https")}://{_options.AdvertisedHttp}/";
        var ready = AnnounceReadyAsync(node, url);
        await ready.WaitAsync(LongestWait, TimeProvider.System, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // The dashboard shows why a cluster does not become ready.
        if (!ready.IsCompleted) LogDashboard(url);
    }

    async Task AnnounceReadyAsync(ClusterNode node, string url)
    {
        await node.JoinReported.ConfigureAwait(false);
        if (await NodeReadiness.WaitAsync(node, clock.Time, CancellationToken.None).ConfigureAwait(false)) LogReady(url);
    }

    public void Dispose()
    {
        foreach (var port in _ports) port.Dispose();
        _directory?.Dispose();
    }

    /// <summary>A node with only some of these settings is probably meant to join a real cluster, so it must not form one of its own.</summary>
    static bool IsUnconfigured(ActorClusterOptions options) => options is { Storage: true, Seeds.Count: 0, Expect: 0 }
        && Array.TrueForAll([options.Name, options.Listen, options.Advertise, options.DataDirectory], string.IsNullOrEmpty);

    string TakePort(int first)
    {
        _ports.Add(LoopbackPort.Reserve(first));
        return _ports[^1].Address;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "The application has no cluster settings, so it runs a one-node development cluster at "
        + "{Address}. Its data is in {Directory}; delete that directory to start empty.")]
    partial void LogRunning(string address, string directory);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Another instance of the application is running. This instance is a separate cluster with its "
        + "own data. To run several nodes as one cluster, use: actorctl dev --program")]
    partial void LogSeparate();

    [LoggerMessage(Level = LogLevel.Information, Message = "Dashboard: {Url}")]
    partial void LogDashboard(string url);

    [LoggerMessage(Level = LogLevel.Information, Message = "The development cluster is ready. Dashboard: {Url}")]
    partial void LogReady(string url);
}
