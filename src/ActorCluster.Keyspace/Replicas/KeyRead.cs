using ActorCluster.Protocol;
using ActorCluster.Raft;

namespace ActorCluster.Keyspace;

/// <summary>A linearizable read of one key or grain, which ends once. This class is thread-safe.</summary>
abstract class KeyRead(PartitionReplica replica) : PendingRead
{
    /// <summary>The <see cref="Failure"/> or the exception with which <see cref="Run"/> has ended, or null.</summary>
    object? _fault;

    /// <summary>Whether a run, a rejection or the deadline has claimed the read.</summary>
    bool _isClaimed;

    bool _hasRun;

    /// <summary>Gets the key, which the partition must still own, or null if the read only captures the state.</summary>
    public abstract string? Key { get; }

    /// <summary>Gets or sets the timestamp for the metrics, if any.</summary>
    public long? Began { get; set; }

    public sealed override bool IsShort => true;

    public sealed override void Run(IStateMachine stateMachine, ulong index)
    {
        _hasRun = TryClaim();
        if (!_hasRun) return;

        try
        {
            if (replica.Serves(Key, hash: null)) Read(replica.Machine);
            else _fault = replica.NotServed();
        }
        catch (Exception e)
        {
            // The exception comes from the caller's code, so it must not fail the group.
            _fault = e;
        }
    }

    public sealed override void Resume(bool mayRunInline)
    {
        if (_hasRun) End(_fault, mayRunInline);
    }

    public sealed override void Refuse(ErrorCode error, NodeUid leader, string message) => Fail(PartitionReplica.Rejection(error, message));

    /// <summary>Ends the read without running it.</summary>
    public void Fail(Failure failure)
    {
        if (TryClaim()) End(failure, mayRunInline: false);
    }

    /// <summary>Reads the state, while no entry is being applied.</summary>
    protected abstract void Read(PartitionStateMachine machine);

    /// <summary>Reports the end of the read.</summary>
    /// <param name="failure">Why the state was not read, or null.</param>
    /// <param name="error">What <see cref="Read"/> has thrown, or null.</param>
    /// <param name="mayRunInline">Whether the current thread is free to continue the caller's work.</param>
    protected abstract void Complete(Failure? failure, Exception? error, bool mayRunInline);

    protected sealed override void OnCancelled() => Fail(replica.NotConfirmed());

    bool TryClaim() => !Interlocked.Exchange(ref _isClaimed, true);

    void End(object? fault, bool mayRunInline)
    {
        StopObserving();
        replica.EndRead(Began);
        Complete(fault as Failure, fault as Exception, mayRunInline);
    }
}
