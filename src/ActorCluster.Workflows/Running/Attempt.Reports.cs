using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

// Sends heartbeats and checkpoints to the instance. They are grain calls, so they also reach it after it has moved to another node.
sealed partial class Attempt
{
    static readonly TimeSpan ReportInterval = TimeSpan.FromSeconds(1);

    readonly AsyncEvent _ended = new();
    ITimer? _heartbeatTimer;

    /// <summary>Gets a text that distinguishes this attempt from one with the same number that replaces it.</summary>
    public string Owner { get; } = grain.NewAttemptOwner();

    /// <summary>A node that shuts down lets all its steps finish, while their instances continue elsewhere.</summary>
    public bool CanOutliveActivation =>
        !IsQueued && (operation.CanOutliveActivation || (operation.Kind == OperationKind.Step && work.IsShuttingDown));

    public void Heartbeat() => _heartbeatTimer?.Change(Options.HeartbeatTimeout.GetValueOrDefault(), Timeout.InfiniteTimeSpan);

    /// <summary>Stores a checkpoint unless it is empty, in which case it returns the stored one.</summary>
    public async Task<string> ExchangeCheckpointAsync(string checkpoint)
    {
        Heartbeat();
        var orders = await ReportAsync(checkpoint, result: null, _cancellation.Token);
        Heartbeat();
        if (!orders.IsNeeded || orders.IsCanceled) Cancel();
        _cancellation.Token.ThrowIfCancellationRequested();
        return orders.Checkpoint;
    }

    /// <summary>
    /// Keeps the next activation from starting the step again, and gives it the result. That activation stores nothing but the outcome, so the
    /// reports continue until it no longer needs them.
    /// </summary>
    public async Task ReportUntilDoneAsync()
    {
        using var stopped = grain.Host.Stopped.Register(Cancel);
        try
        {
            while (true)
            {
                _ended.Reset();
                var result = Result;
                if (grain.Host.Stopped.IsCancellationRequested || IsDeferred) return;

                // After the lease, the instance starts the step elsewhere.
                using var lease = new CancellationTokenSource(RemoteAttempt.Lease, work.Time);
                var orders = await ReportAsync(checkpoint: "", result, lease.Token);
                if (!orders.IsNeeded) return;
                if (orders.IsCanceled) Cancel();
                await _ended.WaitAsync(ReportInterval, work.Time, CancellationToken.None);
            }
        }
        catch (Exception e) when (e is RequestFailedException or OperationCanceledException or ObjectDisposedException)
        {
            grain.Host.Telemetry.ReportFailed(grain.Name, e);
        }
        finally
        {
            Cancel();
        }
    }

    Task<AttemptOrders> ReportAsync(string checkpoint, Entry? result, CancellationToken ct)
    {
        var report = new ReportAttempt { Ticket = _ticket, Owner = Owner, Attempt = Number, Checkpoint = checkpoint, Result = result };
        return _grains.CallAsync(WorkflowMethods.Of<ReportAttempt, AttemptOrders>(), grain.Kind, grain.Identity, report, ct);
    }
}
