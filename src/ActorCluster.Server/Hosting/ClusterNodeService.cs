using ActorCluster.Client.Hosting;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Starts and stops the node with its host, and stops the host when the node fails or has left the cluster. The node prepares to stop before any
/// hosted service stops, and continues to accept and execute requests until then.
/// </summary>
sealed class ClusterNodeService(
    ClusterNode node, HostedKinds kinds, DevelopmentCluster development, IHostApplicationLifetime lifetime, IServiceProvider services)
    : IHostedLifecycleService
{
    /// <summary>A start that takes longer than this makes the application's web server respond to liveness probes in the meantime.</summary>
    static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(2);

    // WebApplicationFactory and the application's Run method stop the same host concurrently. Neither may return before the node has stopped.
    readonly Lock _gate = new();
    Task? _preparation;
    Task? _stop;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        await StartErrors.GuardAsync(kinds.AddClassesAsync).ConfigureAwait(false);
        using var toldToStop = cancellationToken.UnsafeRegister(static node => ((ClusterNode)node!).CancelStart(), node);
        var start = StartErrors.GuardIoAsync(node.StartAsync);
        await start.WaitAsync(SlowStart, NodeApi.TimeOf(services), cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (!start.IsCompleted && !cancellationToken.IsCancellationRequested && services.GetService<IServer>() is EarlyWebServer server)
            _ = server.ListenEarlyAsync(() => StartingApplication.StatusOf(node));
        await start.ConfigureAwait(false);
        _ = node.Failed.ContinueWith(StopAfterFailure, CancellationToken.None, TaskContinuationOptions.OnlyOnFaulted, TaskScheduler.Default);
        if (!services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.ExitAfterLeave) return;
        _ = node.Left.ContinueWith(
            _ => lifetime.StopApplication(), CancellationToken.None, TaskContinuationOptions.OnlyOnRanToCompletion, TaskScheduler.Default);
    }

    public Task StoppingAsync(CancellationToken cancellationToken)
    {
        lock (_gate) return _preparation ??= node.PrepareStopAsync(cancellationToken);
    }

    public Task StopAsync(CancellationToken cancellationToken)
    {
        lock (_gate) return _stop ??= node.StopAsync();
    }

    public Task StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    public Task StartedAsync(CancellationToken cancellationToken)
    {
        development.Announce(node);
        return Task.CompletedTask;
    }

    public Task StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    /// <summary>Sets the exit code first, because a service manager does not restart a process that exits with 0.</summary>
    void StopAfterFailure(Task failed)
    {
        Environment.ExitCode = NodeFailure.IsStorage(failed.Exception!.GetBaseException()) ? NodeFailure.StorageExitCode : NodeFailure.ExitCode;
        lifetime.StopApplication();
    }
}
