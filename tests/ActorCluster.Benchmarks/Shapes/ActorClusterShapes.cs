using System.Net;
using System.Security.Cryptography;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Protocol.Access;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Processes of <see cref="GrainHost"/>, and the .NET client.</summary>
sealed class ActorClusterShapes : IShapeSystem
{
    readonly ActorClusterSystem _system;
    readonly IPEndPoint[] _usage;
    ActorClusterClient? _client;

    public ActorClusterShapes(string directory, int nodes = 3, int partitions = 16, GrainHostSettings? host = null)
    {
        host ??= new GrainHostSettings();
        Name = host.Name;
        var members = nodes;
        nodes += host.ApplicationNodes;
        var free = ServerProcess.FreeEndpoints(4 * nodes);
        _usage = free[(2 * nodes)..(3 * nodes)];
        WebEndpoints = free[(3 * nodes)..];
        var secret = host.HasSecret ? RandomNumberGenerator.GetHexString(64) : null;
        string[] access = secret is null ? [] : ["--cluster-secret", Path.Combine(Directory.CreateDirectory(directory).FullName, "secret")];
        if (secret is not null) File.WriteAllText(access[1], secret);
        _system = new ActorClusterSystem(
            node => [.. host.Arguments(_usage[node], WebEndpoints[node], isMember: node < members), .. access],
            free[..(2 * nodes)], directory, partitions, host.ApplicationNodes)
        {
            AcceptsWarnings = true,
            Secret = secret,
        };
        foreach (var server in Servers) host.Customers?.LimitMemory(server);
    }

    public string Name { get; }

    public IReadOnlyList<IPEndPoint> WebEndpoints { get; }

    public IReadOnlyList<ServerProcess> Servers => _system.Servers;

    public string Processes => ServerProcess.Describe(Servers);

    public ActorClusterClient Client => _client!;

    public async Task StartAsync(CancellationToken ct)
    {
        await _system.StartAsync(ct);
        await _system.WaitAllLedAsync(ct);
        var options = new ActorClusterClientOptions { RequestTimeout = TimeSpan.FromMinutes(2) };
        if (_system.Secret is { } secret)
        {
            await using var admin = await ActorClusterClient.ConnectAsync(_system.Addresses, options with { Token = secret }, ct);
            options = options with { Token = await admin.Access.CreateAsync("load", AccessRole.Writer, ct: ct) };
        }

        _client = await ActorClusterClient.ConnectAsync(_system.Addresses, options, ct);
    }

    /// <summary>Connects a client that waits only as long as the callers on a node do. The caller disposes it.</summary>
    public Task<ActorClusterClient> ConnectImpatientlyAsync(CancellationToken ct) =>
        ActorClusterClient.ConnectAsync(_system.Addresses, new() { RequestTimeout = new ActorClusterOptions().RequestTimeout }, ct);

    public async Task<Usage> UsageAsync(CancellationToken ct) => CallMeter.CpuOf(Servers) + await UsageEndpoint.ReadAsync(_usage, ct);

    public Task<Usage> UsageOfAsync(ServerProcess server, CancellationToken ct) => UsageEndpoint.ReadAsync([_usage[IndexOf(server)]], ct);

    public string AddressOf(ServerProcess server) => _system.Addresses[IndexOf(server)];

    /// <inheritdoc cref="KvSystem.WaitHealthyAsync"/>
    public Task WaitHealthyAsync(CancellationToken ct) => _system.WaitHealthyAsync(ct);

    /// <inheritdoc cref="ActorClusterSystem.LeaderCountsAsync"/>
    public Task<int[]> LeaderCountsAsync(CancellationToken ct) => _system.LeaderCountsAsync(ct);

    /// <inheritdoc cref="ActorClusterSystem.AwakeReplicasAsync"/>
    public Task<int> AwakeReplicasAsync(CancellationToken ct) => _system.AwakeReplicasAsync(ct);

    public Task<long> AddAsync(string identity, long amount) => Client.Tally(identity).Add(amount);

    public Task<long> GetAsync(string identity) => Client.Tally(identity).Get();

    public Task<long> AddInMemoryAsync(string identity, long amount, bool skipsQuorumCheck) =>
        skipsQuorumCheck ? Client.UncheckedVisits(identity).Add(amount) : Client.Visits(identity).Add(amount);

    public CatalogCalls Catalog(Shape shape) => shape.IsCollection
        ? new(
            (identity, first, count) => Client.Inventory(identity).Fill(first, count),
            (identity, sku) => Client.Inventory(identity).Restock(sku),
            (identity, sku) => Client.Inventory(identity).Find(sku),
            (identity, first, count) => Client.Inventory(identity).Stock(first, count))
        : new(
            (identity, first, count) => Client.Catalog(identity).Fill(first, count),
            (identity, sku) => Client.Catalog(identity).Restock(sku),
            (identity, sku) => shape.UsesGetValueOrDefault ? Client.Catalog(identity).FindOrDefault(sku)! : Client.Catalog(identity).Find(sku),
            (identity, first, count) => Client.Catalog(identity).Stock(first, count));

    public GrainCustomers Customers(StateStyle style) => new ActorClusterCustomers(Client, style);

    public async ValueTask DisposeAsync()
    {
        using (_system)
        {
            if (_client is { } client) await client.DisposeAsync();
        }
    }

    int IndexOf(ServerProcess server) => Servers.Index().First(other => other.Item == server).Index;
}
