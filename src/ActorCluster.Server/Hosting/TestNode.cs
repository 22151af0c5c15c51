using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Isolates the node of an application under test from other tests and from the cluster in the application's configuration, and delays the end of
/// the host's startup until the node is ready. It holds its port until the application's services are disposed.
/// </summary>
sealed class TestNode(IServiceProvider services) : IPostConfigureOptions<ActorClusterOptions>, IHostedLifecycleService, IDisposable
{
    /// <summary>The range is apart from that of development clusters, so that actorctl does not reach a test by default.</summary>
    const int FirstPort = 6500, Ports = 500;

    readonly Lazy<LoopbackPort> _port = new(() => LoopbackPort.Reserve(FirstPort, Ports));

    public void PostConfigure(string? name, ActorClusterOptions options)
    {
        options.Name = "test";
        options.Listen = _port.Value.Address;
        options.Advertise = null;
        options.Seeds = [options.Listen];
        options.Expect = 1;
        options.Membership = options.Membership with { Forming = options.Membership.Forming with { FormsAtOnce = true } };
        options.DataDirectory = "test-node"; // on the in-memory disk
        options.BackupTo = null;
        options.Http = options.DynamoDb = options.LegacyKeyValueApi = options.LegacyRaftApi = options.LegacyTableApi = null;
        options.OnStop = StopMeaning.Restart;
        options.StopDelay = TimeSpan.Zero;
    }

    public async Task StartedAsync(CancellationToken cancellationToken)
    {
        var node = services.GetRequiredService<ClusterNode>();
        if (await NodeReadiness.WaitAsync(node, NodeApi.TimeOf(services), cancellationToken).ConfigureAwait(false)) return;
        throw new InvalidOperationException("The test node stopped before it was ready.", node.Failed.Exception?.GetBaseException());
    }

    public void Dispose()
    {
        if (_port.IsValueCreated) _port.Value.Dispose();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;
}
