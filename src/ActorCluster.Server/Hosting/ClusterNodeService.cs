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
    ClusterNode node, NodeLifetime once, DevelopmentCluster development, IHostApplicationLifetime lifetime, IServiceProvider services)
    : IHostedLifecycleService
{
    /// <summary>A start that takes longer than this makes the application's web server respond to liveness probes in the meantime.</summary>
    static readonly TimeSpan SlowStart = TimeSpan.FromSeconds(2);

    // WebApplicationFactory and the application's Run method stop the same host concurrently.
    readonly Lock _gate = new();
    Task? _preparation;

    public async Task StartAsync(CancellationToken cancellationToken)
    {
        using var toldToStop = cancellationToken.UnsafeRegister(static once => ((NodeLifetime)once!).CancelStart(), once);
        var start = once.StartAsync();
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
        once.CancelStart();
        return once.StopsLate ? Task.CompletedTask : once.StopAsync();
    }

    public Task StartingAsync(CancellationToken cancellationToken)
    {
        once.NoteHostStarting();
        return Task.CompletedTask;
    }

    public Task StartedAsync(CancellationToken cancellationToken) => development.AnnounceAsync(node, cancellationToken);

    public Task StoppedAsync(CancellationToken cancellationToken) => once.StopAsync();

    /// <summary>Sets the exit code first, because a service manager does not restart a process that exits with 0.</summary>
    void StopAfterFailure(Task failed)
    {
        Environment.ExitCode = NodeFailure.IsStorage(failed.Exception!.GetBaseException()) ? NodeFailure.StorageExitCode : NodeFailure.ExitCode;
        lifetime.StopApplication();
    }
}
