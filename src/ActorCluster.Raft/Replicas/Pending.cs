using ActorCluster.Protocol;

namespace ActorCluster.Raft;

/// <summary>A request to a group whose result a caller is waiting for.</summary>
abstract class Pending
{
    CancellationTokenRegistration _cancellation;

    /// <summary>Registers a cancellation token that ends the wait.</summary>
    public void Observe(CancellationToken ct)
    {
        if (ct.CanBeCanceled) _cancellation = ct.UnsafeRegister(static p => ((Pending)p!).OnCancelled(), this);
    }

    /// <summary>Completes the request as rejected, without having executed it.</summary>
    public abstract void Refuse(ErrorCode error, NodeUid leader, string message);

    protected abstract void OnCancelled();

    protected void StopObserving() => _cancellation.Unregister();
}
