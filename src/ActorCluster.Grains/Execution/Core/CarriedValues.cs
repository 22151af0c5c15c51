using ActorCluster.Grains.Collections;

namespace ActorCluster.Grains.Reentrancy;

/// <summary>
/// The mutable values that a reentrant call has taken from durable collections. A segment saves only the values that it has read or stored itself,
/// so a change to the value of an earlier segment would be lost.
/// </summary>
sealed class CarriedValues
{
    /// <summary>The approximate memory size of a value, excluding its bytes.</summary>
    const int OverheadBytes = 128;

    readonly Dictionary<object, TrackedValue> _values = new(ReferenceEqualityComparer.Instance);
    long _bytes;

    /// <summary>Adds a value as a segment has saved it.</summary>
    /// <exception cref="InvalidOperationException">The call has used too many values.</exception>
    public void Add(TrackedValue value)
    {
        if (!value.Codec.IsMutable) return;
        _bytes += value.Bytes.Length + (_values.TryGetValue(value.Value.Value!, out var known) ? -known.Bytes.Length : OverheadBytes);
        _values[value.Value.Value!] = value;
        if (_bytes <= GrainLimits.TrackedBytesPerTurn) return;
        throw new InvalidOperationException(
            $"A reentrant call can use at most {GrainLimits.TrackedBytesPerTurn} bytes of values from its collections. Divide the work among calls.");
    }

    /// <exception cref="InvalidOperationException">A value has changed since it was last saved.</exception>
    public void CheckUnchanged()
    {
        if (_values.Values.FirstOrDefault(value => !value.Codec.LooksUnchanged(value.Value, value.Bytes)) is not { } changed) return;
        throw new InvalidOperationException(
            $"A reentrant method changed a value that it took from collection '{changed.Collection}' before an await, and a change to that copy "
            + "is not stored. Read the value again after the await, or store it in the collection.");
    }
}
