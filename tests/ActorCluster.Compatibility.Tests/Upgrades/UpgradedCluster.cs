using ActorCluster.Client;
using ActorCluster.Grains;

namespace ActorCluster.Tests.Upgrades;

/// <summary>Runs nodes of the current version on the data of a release.</summary>
sealed class UpgradedCluster(Func<GrainKinds> kinds) : IAsyncDisposable
{
    TimeProvider _time = TimeProvider.System;

    /// <summary>Gets the folder that holds the data directory of each node, under the node's name.</summary>
    public string Folder { get; } = Directory.CreateTempSubdirectory("release-data-").FullName;

    public IReadOnlyList<ClusterNode> Nodes { get; private set; } = [];

    /// <summary>Starts the nodes with clocks that begin at <paramref name="now"/>.</summary>
    public async Task StartAsync(DateTimeOffset now, string[] names, Action<ActorClusterOptions> configure)
    {
        _time = new ShiftedTime(now);
        var addresses = Ports.TakeAddresses(names.Length);
        Nodes = [.. names.Select((name, i) =>
        {
            var options = new ActorClusterOptions
            {
                Name = name,
                Listen = addresses[i],
                Seeds = [.. addresses],
                Expect = names.Length,
                DataDirectory = Path.Combine(Folder, name),
            };
            configure(options);
            return new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds(), Time = _time });
        })];
        await Task.WhenAll(Nodes.Select(node => node.StartAsync()));
        await Task.WhenAll(Nodes.Select(node => node.Joined)).WaitAsync(WaitTimeout);
    }

    public Task<ActorClusterClient> ConnectAsync(string? token = null) => ActorClusterClient.ConnectAsync(
        Nodes.Select(node => node.System.Address),
        new() { Token = token, Time = _time, RequestTimeout = TimeSpan.FromMinutes(1) });

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Nodes.Select(node => node.StopAsync()));
        Directory.Delete(Folder, recursive: true);
    }
}
