using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>The turn whose handler makes a call.</summary>
interface ICallingTurn
{
    /// <summary>Gets the turn of the code that runs now, or null if that code is not a handler or has outlived its handler.</summary>
    static ICallingTurn? Current => CallScope.Current?.Owner is ICallingTurn { IsRunning: true } turn ? turn : null;

    /// <summary>Gets whether the handler has yet to return.</summary>
    bool IsRunning { get; }

    GrainRef Grain { get; }

    /// <summary>Gets the turns that wait for the call, outermost first. All calls of the turn share them, so they must not be changed.</summary>
    TurnRef[] Chain { get; }

    /// <summary>Gets the token that the handler sees, which the turn's caller can cancel.</summary>
    CancellationToken Deadline { get; }

    /// <summary>Gets a token that only the turn's deadline or the end of its activation cancels.</summary>
    CancellationToken Expired { get; }

    /// <summary>Gets how long the handler may run in total.</summary>
    TimeSpan Timeout { get; }

    /// <summary>Gets how much longer the outermost caller waits, or 0 if that is unknown.</summary>
    uint AwaitedMs { get; }

    /// <summary>Gets the time that all runs of its handler share, and that its calls pass on.</summary>
    DateTimeOffset RequestedAt { get; }

    /// <summary>Gets the IDs of its calls, or null if no later run of its handler could compute them.</summary>
    NestedCalls? Nested { get; }

    /// <summary>Waits until the code that runs now has awaited, returned or blocked.</summary>
    Task SliceEndedAsync();

    /// <summary>Notes that one of its requests is retried because of overload. This is safe from any thread.</summary>
    void NoteOverload();

    /// <summary>Notes the start (1) or the end (-1) of a request that does not end at the turn's deadline. This is safe from any thread.</summary>
    void CountUntimedRequest(int change);

    /// <summary>Begins to track the changes that one attempt of a transaction block makes to the turn's own grain.</summary>
    IBlockChanges BeginBlock();
}

/// <summary>The changes that one attempt of a transaction block makes to the grain that runs it.</summary>
interface IBlockChanges
{
    Task<T> RunAsync<T>(Func<Task<T>> block);

    /// <summary>Keeps the changes if the attempt has committed, and otherwise rolls them back.</summary>
    void End(bool isCommitted);
}
