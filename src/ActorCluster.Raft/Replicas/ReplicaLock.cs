using ActorCluster.Raft.Support;

namespace ActorCluster.Raft;

/// <summary>Lends a replica to a reader between two messages of its actor, so that a confirmed read needs no thread switch.</summary>
/// <remarks>Invariant: the core and the state machine are used only by the holder of the lock. A reader never waits for it.</remarks>
/// <param name="core">The replica's core.</param>
/// <param name="stateMachine">The replica's state.</param>
/// <param name="isCurrent">Returns whether the state reflects all entries that the core has committed. It runs under the lock.</param>
sealed class ReplicaLock(RaftNode core, IStateMachine stateMachine, Func<bool> isCurrent) : IDisposable
{
    /// <summary>Gets the lock that the actor holds while it handles a message.</summary>
    public Lock Owner { get; } = new();

    /// <summary>Returns whether another thread holds the lock at this moment.</summary>
    public bool IsHeld()
    {
        if (!Owner.TryEnter()) return true;

        Owner.Exit();
        return false;
    }

    /// <summary>Runs a read that a support has confirmed, and returns false if the actor must do that.</summary>
    public bool TryRun(PendingRead read, LeaderSupport confirmation)
    {
        using var held = TryBeginRead(confirmation);
        if (held is not null) read.Run(stateMachine, core.CommitIndex);
        return held is not null;
    }

    /// <summary>Returns what releases the lock, or null if the replica is busy or can no longer serve the read.</summary>
    /// <param name="confirmation">The support that has confirmed the read, or null if it needs the lease.</param>
    public IDisposable? TryBeginRead(LeaderSupport? confirmation)
    {
        if (!TryEnter()) return null;
        if (confirmation is null ? core.HasLease : core.LeadsWith(confirmation)) return this;

        Owner.Exit();
        return null;
    }

    void IDisposable.Dispose() => Owner.Exit();

    bool TryEnter()
    {
        // Code that the actor calls could see an entry that is applied halfway.
        if (Owner.IsHeldByCurrentThread || !Owner.TryEnter()) return false;
        if (isCurrent()) return true;

        Owner.Exit();
        return false;
    }
}
