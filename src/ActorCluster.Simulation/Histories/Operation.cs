namespace ActorCluster.Simulation.Histories;

/// <summary>The kind of operation that a client requested on a key.</summary>
public enum OperationKind
{
    /// <summary>Sets the value.</summary>
    Put,

    /// <summary>Reads the value. The result is null if the key does not exist.</summary>
    Get,

    /// <summary>Removes the key and returns whether it existed.</summary>
    Delete,

    /// <summary>Adds to a number (absent counts as 0) and returns the sum.</summary>
    Add,

    /// <summary>Sets the value if it equals the expected value, and returns whether it did.</summary>
    CompareAndSet,
}

/// <summary>The outcome of an operation (guarantee G6).</summary>
public enum OperationOutcome
{
    /// <summary>The operation took effect exactly once, between its invocation and its return, with the recorded result.</summary>
    Ok,

    /// <summary>The operation had no effect and never will.</summary>
    NotExecuted,

    /// <summary>The operation may take effect at any time after its invocation, or never. This includes operations that never returned.</summary>
    Unknown,
}

/// <summary>
/// One operation as its client observed it. <paramref name="Invoked"/> and <paramref name="Returned"/> are positions in the history's total order of
/// events. <see cref="long.MaxValue"/> means that the operation never returned.
/// </summary>
/// <param name="Client">The client that invoked the operation.</param>
/// <param name="Key">The key.</param>
/// <param name="Kind">The kind of operation.</param>
/// <param name="Argument">
/// The value of a Put, the amount of an Add, or both values of a CompareAndSet (see <see cref="RegisterModel.Exchange"/>).
/// </param>
/// <param name="Outcome">The operation's outcome.</param>
/// <param name="Result">
/// The value of a Get (null if the key is absent), the sum of an Add, or "true" or "false" for a CompareAndSet or a Delete (null if a Delete's result
/// was not returned to the caller).
/// </param>
/// <param name="Invoked">When the operation was sent.</param>
/// <param name="Returned">When the operation completed.</param>
public sealed record Operation(
    int Client,
    string Key,
    OperationKind Kind,
    string? Argument,
    OperationOutcome Outcome,
    string? Result,
    long Invoked,
    long Returned)
{
    /// <inheritdoc/>
    public override string ToString()
    {
        var end = Returned == long.MaxValue ? "∞" : $"{Returned}";
        return $"[{Invoked}..{end}] client {Client}: {Kind} {Key} {Argument} → {Outcome} {Result ?? "∅"}";
    }
}
