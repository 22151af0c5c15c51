using ActorCluster.Client;
using ActorCluster.Raft.Storage;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Proto.Cluster;

namespace ActorCluster.Hosting.Tests.ProtoActors;

/// <summary>The hosts of one application, which form a cluster and keep their disks when they restart.</summary>
public sealed class Hosts(int count, Action<IServiceCollection> register) : IAsyncDisposable
{
    readonly string[] _addresses = Ports.TakeAddresses(count);
    readonly InMemoryFileSystem[] _disks = [.. Enumerable.Range(0, count).Select(_ => new InMemoryFileSystem())];
    readonly IHost?[] _hosts = new IHost?[count];

    /// <summary>Gets the registrations that precede <c>AddActorCluster</c>.</summary>
    public Action<IServiceCollection>? Before { get; init; }

    public Action<ActorClusterOptions>? Configure { get; set; }

    public IHost this[int number] => _hosts[number]!;

    public ClusterNode[] Nodes => [.. _hosts.OfType<IHost>().Select(host => host.Services.GetRequiredService<ClusterNode>())];

    public Cluster[] Clusters => [.. Nodes.Select(node => node.Cluster)];

    public static string[] Identities(string prefix, int count = 12) => [.. Enumerable.Range(0, count).Select(i => $"{prefix}-{i}")];

    public async Task StartAsync()
    {
        await Task.WhenAll(Enumerable.Range(0, count).Select(StartAsync));
        await BalancedAsync();
    }

    public async Task StartAsync(int number)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        Before?.Invoke(builder.Services);
        builder.Services.AddSingleton<IFileSystem>(_disks[number]).AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.DataDirectory) = ($"n{number + 1}", _addresses[number], "data");
            (node.Seeds, node.Expect, node.Partitions) = ([.. _addresses], count, 6);
            (node.RequestTimeout, node.StopDelay) = (TimeSpan.FromSeconds(30), TimeSpan.Zero);
            node.Grains = node.Grains with { ActivationTimeout = WaitTimeout }; // An actor waits for its next leader for this long.
            Configure?.Invoke(node);
        });
        register(builder.Services);
        var host = _hosts[number] = builder.Build();
        await host.StartAsync(Soon);
        await host.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(Soon);
    }

    /// <summary>Waits until every running node knows the others, and, if none is missing, leads its share of the partitions.</summary>
    public Task BalancedAsync() => UntilAsync(() => Nodes is var nodes && nodes.All(node =>
        node.Cluster.MemberList.GetAllMembers().Length == nodes.Length
        && (nodes.Length < count || node.Keyspace.Led.Count() == node.Keyspace.Map!.Partitions.Count / count)));

    public async Task StopAsync(int number, bool onlyDisposes = false)
    {
        if (_hosts[number] is not { } host) return;
        _hosts[number] = null;
        var hasStarted = host.Services.GetRequiredService<IHostApplicationLifetime>().ApplicationStarted.IsCancellationRequested;
        if (hasStarted && !onlyDisposes) await host.StopAsync(Soon);
        await ((IAsyncDisposable)host).DisposeAsync();
    }

    public Task<ActorClusterClient> ConnectAsync(ActorClusterClientOptions? options = null) =>
        ActorClusterClient.ConnectAsync(_addresses, (options ?? new()) with { RequestTimeout = WaitTimeout }, Soon);

    public async ValueTask DisposeAsync() => await Task.WhenAll(Enumerable.Range(0, count).Select(number => StopAsync(number)));
}
