namespace ActorCluster.Raft.Actors;

/// <summary>Lends a replica to a reader between two messages of its actor, so that a read under a lease needs no thread switch.</summary>
/// <remarks>Invariant: the core and the state machine are used only by the holder of the lock. A reader never waits for it.</remarks>
/// <param name="mayRead">Returns whether the state machine is known to be current. It runs under the lock.</param>
sealed class LeaseGate(Func<bool> mayRead) : IDisposable
{
    /// <summary>Gets the lock that the actor holds while it handles a message.</summary>
    public Lock Owner { get; } = new();

    public IDisposable? TryBeginRead()
    {
        // Code that the actor calls could see an entry that is applied halfway.
        if (Owner.IsHeldByCurrentThread || !Owner.TryEnter()) return null;
        if (mayRead()) return this;
        Owner.Exit();
        return null;
    }

    void IDisposable.Dispose() => Owner.Exit();
}
