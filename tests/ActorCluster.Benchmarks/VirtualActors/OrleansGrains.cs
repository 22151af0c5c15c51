using System.Net;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Benchmarks.VirtualActors.Orleans;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Orleans;
using Orleans.Configuration;
using Orleans.Hosting;
using Orleans.Runtime;

namespace ActorCluster.Benchmarks.VirtualActors;

/// <summary>
/// Three Orleans silos with default settings and PostgreSQL for the state. The first silo holds the membership table (Orleans' development
/// clustering), which adds no cost to calls.
/// </summary>
sealed class OrleansGrains : GrainSystem
{
    readonly string _directory;
    readonly IPEndPoint[] _silos;
    readonly IPEndPoint[] _gateways;
    readonly IPEndPoint[] _usage;
    readonly CustomerSettings? _customers;
    ServerProcess[] _servers = [];
    PostgresServer? _postgres;
    IHost? _client;

    public OrleansGrains(string directory, CustomerSettings? customers = null)
    {
        _directory = directory;
        _customers = customers;
        var free = ServerProcess.FreeEndpoints(12);
        (_silos, _gateways, _usage) = (free[..3], free[3..6], free[6..9]);
        WebEndpoints = free[9..];
    }

    public override string Name => "Orleans";

    public override IReadOnlyList<ServerProcess> Servers => _servers;

    public IReadOnlyList<IPEndPoint> WebEndpoints { get; }

    public IGrainFactory Grains => field ??= _client!.Services.GetRequiredService<IGrainFactory>();

    public override async Task StartAsync(CancellationToken ct)
    {
        _postgres = await PostgresServer.StartAsync(Path.Combine(_directory, "postgres"), connections: 400, ct);
        var program = ServerHost.WithDefaultRuntime(_directory);
        _servers =
            [.. _silos.Select((silo, i) => new ServerProcess($"silo{i + 1}", _gateways[i], Path.Combine(_directory, $"silo{i + 1}.log"), "dotnet",
        [
            .. program, OrleansSilo.Verb, "--silo", silo.ToString(), "--gateway", _gateways[i].ToString(), "--primary",
            _silos[0].ToString(), "--database", _postgres.Connection, "--usage", _usage[i].ToString(),
            .. _customers is null ? [] : CustomerHostOptions.Arguments(_customers, WebEndpoints[i]),
            .. _customers?.LongTail > 0 ? [OrleansSilo.Sheds] : Array.Empty<string>(),
        ]))];
        foreach (var server in _servers)
        {
            _customers?.LimitMemory(server);
            server.Start();
            await server.WaitListeningAsync(ct); // the other silos join through the first
        }

        var builder = ServerHost.CreateBuilder();
        builder.Logging.ClearProviders();
        builder.UseOrleansClient(client =>
        {
            client.UseStaticClustering(_gateways);
            client.Configure<ClusterOptions>(options => (options.ClusterId, options.ServiceId) = (OrleansSilo.Cluster, OrleansSilo.Cluster));
        });
        _client = builder.Build();
        await _client.StartAsync(ct);
        while ((await Grains.GetGrain<IManagementGrain>(0).GetHosts(onlyActive: true, ct)).Count < _servers.Length)
            await Task.Delay(TimeSpan.FromMilliseconds(100), ct);
    }

    /// <summary>Returns the total usage of the silos and PostgreSQL so far.</summary>
    public async Task<Usage> UsageAsync(CancellationToken ct) =>
        CallMeter.CpuOf(_servers) + await _postgres!.UsageAsync(ct) + await UsageEndpoint.ReadAsync(_usage, ct);

    public override Task AddAsync(string identity, CancellationToken ct) => Grains.GetGrain<ICounter>(identity).Add(1);

    public override Task GetAsync(string identity, CancellationToken ct) => Grains.GetGrain<ICounter>(identity).Get();

    public override async Task<IReadOnlyList<string>> OnLastAsync(IReadOnlyList<string> identities, CancellationToken ct)
    {
        var management = Grains.GetGrain<IManagementGrain>(0);
        var found = new List<string>();
        foreach (var identity in identities)
        {
            if (await management.GetActivationAddress(Grains.GetGrain<ICounter>(identity), ct) is { } silo && silo.Endpoint.Port == _silos[^1].Port)
                found.Add(identity);
        }

        return found;
    }

    public override async ValueTask DisposeAsync()
    {
        if (_client is { } client)
        {
            await client.StopAsync();
            client.Dispose();
        }

        foreach (var server in _servers) server.Dispose();
        _postgres?.Dispose();
    }
}
