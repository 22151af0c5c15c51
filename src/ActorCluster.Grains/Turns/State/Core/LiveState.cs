namespace ActorCluster.Grains;

/// <summary>Limits the memory of the deserialized states that a node keeps between turns.</summary>
interface ILiveStateBudget
{
    /// <summary>Notes that a state is in use. Returns false if its copies must not be kept.</summary>
    /// <param name="state">The holder of the copies.</param>
    /// <param name="bytes">The size of the serialized state.</param>
    bool TryKeep(LiveState state, int bytes);
}

/// <summary>
/// The deserialized copies of a large state that a grain keeps while it is in use. Each can be rebuilt from the serialized state, so any thread may
/// release them at any time.
/// </summary>
sealed class LiveState
{
    /// <summary>The copy that read-only turns share.</summary>
    public SharedState? Shared { get; set; }

    /// <summary>The copy that the next writing turn begins from. Read-only turns never share it.</summary>
    public object? Spare { get; set; }

    /// <summary>Whether the grain's code has changed or kept a shared copy, so that each of its read-only turns needs its own.</summary>
    public bool IsSharingUnsafe { get; private set; }

    /// <summary>The bytes that the budget has reserved for it.</summary>
    public int ReservedBytes { get; set; }

    /// <summary>Whether it was used since the budget last looked for idle states.</summary>
    public bool IsInUse { get; set; }

    public void StopSharing() => (IsSharingUnsafe, Shared) = (true, null);

    public void Release() => (ReservedBytes, Shared, Spare) = (0, null, null);
}
