using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>The state that a grain's constructor sees. It is that of a new grain, and it is never committed.</summary>
sealed class ConstructedState
{
    readonly object? _initial;

    public ConstructedState(StateModel model)
    {
        Copy = model.Read(ByteString.Empty);
        // Saving fixes the values that initializers have generated, so that they do not count as a change.
        Copy.HasGeneratedValues = true;
        Copy.Save();
        _initial = Copy.Value;
    }

    public WorkingCopy Copy { get; }

    /// <summary>Assigning a new state, as in <c>State = new()</c>, changes nothing.</summary>
    public bool HasChanged() => !Copy.IsUnchanged() && (Copy.Value == _initial || !Copy.LooksLike(ByteString.Empty));
}
