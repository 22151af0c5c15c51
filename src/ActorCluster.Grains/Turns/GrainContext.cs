namespace ActorCluster.Grains.Actors;

/// <summary>A synchronization context in which a grain's code runs.</summary>
abstract class GrainContext : SynchronizationContext
{
    public override void Send(SendOrPostCallback d, object? state) =>
        throw new NotSupportedException("A grain's code cannot be invoked synchronously from another thread.");

    public override SynchronizationContext CreateCopy() => this;

    /// <summary>Starts a handler after the work items that are queued.</summary>
    public Task<object?> RunLater(GrainHandler handler, object argument, Turn turn)
    {
        var begun = new TaskCompletionSource<Task<object?>>(TaskCreationOptions.RunContinuationsAsynchronously);
        Post(_ => begun.SetResult(ActivationContext.Run(handler, argument, turn).AsTask()), null);
        return begun.Task.Unwrap();
    }
}
