using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// A deserialized state that no handler has changed. Each turn gets a copy of a plain value. Any other value serves the first turn that takes it,
/// and later ones read its <see cref="Outline"/>. This class is thread-safe.
/// </summary>
sealed class SpareState(JsonCodec codec, ByteString bytes, Decoded state)
{
    readonly int _generation = HotReload.Generation;
    readonly Outline? _outline = state.Outline;
    Untaken? _untaken = state.Plan is null ? new(state) : null;
    object? _shown = state.Plan is null ? null : state.Value;

    /// <inheritdoc cref="Decoded.Plan"/>
    public Plan? Plan { get; } = state.Plan;

    /// <inheritdoc cref="Decoded.Written"/>
    public WrittenObjects? Written { get; } = state.Written;

    /// <summary>Gets whether each read of the bytes may give a member another value, which a turn must then store.</summary>
    public bool HasGeneratedValues { get; } = state.Generated is not null;

    /// <summary>Gets the value that pure getters see, and that a plan copies and compares with. Nothing may change it.</summary>
    public object Shown => _shown ??= Take().Value!;

    /// <inheritdoc cref="JsonCopy.Normalized"/>
    public StoredJson? Normalized { get; init; }

    /// <summary>Gets or sets the spare of the committed state, which reads use until this one has committed.</summary>
    public SpareState? Committed { get; set; }

    /// <summary>After a hot reload, a value has the initializers of earlier code.</summary>
    public SpareState? Find(ByteString wanted) =>
        ReferenceEquals(bytes, wanted) && _generation == HotReload.Generation ? this : Committed?.Find(wanted);

    /// <summary>Stops keeping the previous state if this one has committed, so that a grain does not hold two until its next change.</summary>
    public void ReleaseEarlier(ByteString committed)
    {
        if (ReferenceEquals(bytes, committed)) Committed = null;
    }

    /// <summary>Returns a value that belongs to the caller alone.</summary>
    public Decoded Take()
    {
        if (Plan is { } plan) return new Decoded(plan.CopyRoot(_shown), null);
        return Interlocked.Exchange(ref _untaken, null)?.State ?? codec.Decode(bytes, _outline);
    }

    /// <inheritdoc cref="StateModel.Show"/>
    public object Inspect() => (_untaken?.State ?? Take()).Value!;

    sealed record Untaken(Decoded State);
}
