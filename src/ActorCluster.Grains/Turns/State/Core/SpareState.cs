using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains;

/// <summary>
/// A deserialized state that no handler has seen. Each turn gets a copy of a plain value. Any other value serves only the first turn that takes it.
/// This class is thread-safe.
/// </summary>
sealed class SpareState(ByteString bytes, Decoded state)
{
    readonly int _generation = HotReload.Generation;
    bool _isTaken;

    public Decoded State => state;

    public bool IsPlain => state.Plan is not null;

    /// <inheritdoc cref="JsonCopy.Original"/>
    public PlainOriginal? Original { get; } = state.Plan is { } plan ? new(state.Value, plan, state.Written) : null;

    /// <inheritdoc cref="JsonCopy.Normalized"/>
    public byte[]? Normalized { get; init; }

    /// <summary>Gets or sets the spare of the committed state, which reads use until this one has committed.</summary>
    public SpareState? Committed { get; set; }

    /// <summary>After a hot reload, a value has the initializers of earlier code.</summary>
    public SpareState? Find(ByteString wanted) =>
        !_isTaken && ReferenceEquals(bytes, wanted) && _generation == HotReload.Generation ? this : Committed?.Find(wanted);

    /// <summary>Stops keeping the previous state if this one has committed, so that a grain does not hold two until its next change.</summary>
    public void ReleaseEarlier(ByteString committed)
    {
        if (ReferenceEquals(bytes, committed)) Committed = null;
    }

    /// <summary>Returns a value that belongs to the caller alone, or null if another turn was faster.</summary>
    public object? TryTake()
    {
        if (state.Plan is { } plan) return plan.CopyRoot(state.Value);
        return Interlocked.Exchange(ref _isTaken, true) ? null : state.Value;
    }
}
