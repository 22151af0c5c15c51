using ActorCluster.Client.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace ActorCluster.Hosting;

/// <summary>
/// Starts and stops an application's node, once each. The host starts it after the services that were registered earlier. If one of those awaits a
/// call, the host never gets there, so that call starts the node. This class is thread-safe.
/// </summary>
sealed partial class NodeLifetime(IServiceProvider services, EarlierServices earlier) : IDisposable
{
    /// <summary>Limits the wait of a property, because it may run in a constructor that the node's start needs to finish.</summary>
    static readonly TimeSpan LongestBlock = TimeSpan.FromMinutes(2);

    readonly Lock _gate = new();
    readonly TaskCompletionSource _started = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly CancellationTokenSource _canceled = new();

    /// <summary>True in the code that the start itself runs, which must not wait for it.</summary>
    readonly AsyncLocal<bool> _isPartOfStart = new();
    int _hasBegun;
    volatile bool _isPreparing;
    volatile bool _isHostStarting;
    volatile bool _hasEarlyCaller;
    volatile bool _isHostAtNode;

    // WebApplicationFactory and the application's Run method stop the same host concurrently. Neither may return before the node has stopped.
    volatile Task? _stop;

    /// <summary>Gets whether a service that stops after the node's own may still call it.</summary>
    public bool StopsLate => earlier.HasCaller || _hasEarlyCaller;

    public bool HasStopped => _stop is { IsCompleted: true };

    ClusterNode Node => services.GetRequiredService<ClusterNode>();

    /// <summary>Records that the host is about to start its services.</summary>
    public void NoteHostStarting() => _isHostStarting = true;

    /// <summary>Starts the node for the host, unless a caller has done so.</summary>
    public Task StartAsync()
    {
        _isHostAtNode = true;
        if (TryBegin()) _ = RunStartAsync();
        return _started.Task;
    }

    /// <summary>Waits until the node has started, and starts it if the host may be waiting for the caller.</summary>
    public async Task StartForCallerAsync(CancellationToken ct)
    {
        if (_isPartOfStart.Value && _isPreparing)
        {
            throw new InvalidOperationException(
                "The node cannot be called from a task of RunBeforeNodeStarts or from a grain's constructor, because it starts after them. "
                + "Move the call to a hosted service, or to OnActivateAsync.");
        }

        if (!_isHostAtNode) _hasEarlyCaller = true;

        // A background service does not delay the host, so its call must not overtake a migration in another service. Nothing shows which service
        // has made a call, so the host gets some time to arrive.
        var mayBeInBackground = earlier.HasBackgroundService && _isHostStarting;
        var timeout = services.GetRequiredService<IOptions<ActorClusterOptions>>().Value.RequestTimeout;
        if (mayBeInBackground)
            await _started.Task.WaitAsync(timeout, NodeApi.TimeOf(services), ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        if (TryBegin())
        {
            if (mayBeInBackground) LogStartedEarly(services.GetRequiredService<ILogger<ClusterNode>>(), timeout);

            // The node must not inherit the caller's request context, trace or synchronization context.
            ThreadPool.UnsafeQueueUserWorkItem(static self => _ = self.RunStartAsync(), this, preferLocal: false);
        }

        await _started.Task.WaitAsync(ct).ConfigureAwait(false);
    }

    /// <summary>Blocks on a wait for the node, for a property that cannot return a task. The start's own code does not wait.</summary>
    public void WaitSynchronously(Func<CancellationToken, Task> wait)
    {
        if (_isPartOfStart.Value) return;
        var start = wait(CancellationToken.None);
        if (Task.WaitAny([start], LongestBlock) == 0) start.GetAwaiter().GetResult();
    }

    /// <summary>Cancels a start that is in progress or has not begun.</summary>
    public void CancelStart()
    {
        if (_started.Task.IsCompleted) return;
        if (TryBegin()) _started.SetException(new OperationCanceledException("The application stopped before its node started."));
        _canceled.Cancel();
    }

    public Task StopAsync()
    {
        CancelStart();
        lock (_gate) return _stop ??= Node.StopAsync();
    }

    /// <summary>A host whose start has failed does not stop its services. The token source has no timer, so it needs no disposal.</summary>
    public void Dispose() => CancelStart();

    bool TryBegin() => Interlocked.Exchange(ref _hasBegun, 1) == 0;

    async Task RunStartAsync()
    {
        _isPartOfStart.Value = true;
        try
        {
            await PrepareAsync().ConfigureAwait(false);
            _canceled.Token.ThrowIfCancellationRequested();
            var node = Node;
            using (_canceled.Token.UnsafeRegister(static node => ((ClusterNode)node!).CancelStart(), node))
                await StartErrors.GuardIoAsync(node.StartAsync).ConfigureAwait(false);
            _started.SetResult();
        }
        catch (Exception e)
        {
            _started.SetException(e); // The host and every waiting caller throw it.
        }
    }

    async Task PrepareAsync()
    {
        _isPreparing = true;
        foreach (var preparation in services.GetServices<Preparation>())
        {
            _canceled.Token.ThrowIfCancellationRequested();
            var scope = services.CreateAsyncScope();
            await using (scope.ConfigureAwait(false)) await preparation.RunAsync(scope.ServiceProvider, _canceled.Token).ConfigureAwait(false);
        }

        await StartErrors.GuardAsync(services.GetRequiredService<HostedKinds>().AddClassesAsync).ConfigureAwait(false);
        _isPreparing = false;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "A call has waited {Timeout} for a hosted service that is registered before AddActorCluster, "
        + "so the node starts without that service. Register services that await a call after AddActorCluster, and use RunBeforeNodeStarts for "
        + "work that must finish before grains run.")]
    static partial void LogStartedEarly(ILogger logger, TimeSpan timeout);

    /// <summary>A task that finishes before the node starts.</summary>
    public sealed record Preparation(Func<IServiceProvider, CancellationToken, Task> RunAsync);
}
