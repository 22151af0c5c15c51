namespace ActorCluster.Workflows;

/// <summary>Describes one attempt of a step.</summary>
/// <param name="IdempotencyKey">A key for external systems. It is unique to this step of this run, and the same in all its attempts.</param>
/// <param name="Attempt">The number of the attempt, from 1. An attempt that is lost with its node runs again under the same number.</param>
/// <param name="CancellationToken">
/// Is canceled when the attempt times out, the step is canceled, or the instance stops running on this node. With a
/// <see cref="StepOptions.HeartbeatTimeout"/>, a move to another node does not cancel it.
/// </param>
public sealed record StepContext(string IdempotencyKey, int Attempt, CancellationToken CancellationToken)
{
    /// <summary>
    /// Gets the services of a scope that belongs to this attempt alone. Take a <c>DbContext</c> from here. A unit test can set its own.
    /// </summary>
    public IServiceProvider Services { get => field ?? Running?.Services ?? WorkflowHost.NoServices; init; }

    /// <summary>Gets the attempt, or null in a context that a unit test has created.</summary>
    internal Attempt? Running { get; init; }

    /// <summary>Reports that the attempt is alive, which restarts its <see cref="StepOptions.HeartbeatTimeout"/>. It commits nothing.</summary>
    /// <exception cref="OperationCanceledException">The attempt is canceled.</exception>
    public void Heartbeat()
    {
        CancellationToken.ThrowIfCancellationRequested();
        Running?.Heartbeat();
    }

    /// <summary>Reports a heartbeat, and commits how far the step has come, for its later attempts.</summary>
    /// <exception cref="ArgumentException">The checkpoint is too large.</exception>
    /// <exception cref="OperationCanceledException">The attempt is canceled, or another one has replaced it.</exception>
    public Task HeartbeatAsync<T>(T checkpoint)
    {
        var json = WorkflowLimits.CheckedValue(Payload.Write(checkpoint, "checkpoint"), "checkpoint", WorkflowLimits.CheckpointBytes);
        return Running?.ExchangeCheckpointAsync(json) ?? Task.CompletedTask;
    }

    /// <summary>Returns the step's last checkpoint, from this attempt or an earlier one, or the default value if it has none.</summary>
    public async Task<T?> GetCheckpointAsync<T>() => Running is not null && await Running.ExchangeCheckpointAsync("") is { Length: > 0 } json
        ? (T?)Payload.Of(typeof(T)).Read(json)
        : default;
}
