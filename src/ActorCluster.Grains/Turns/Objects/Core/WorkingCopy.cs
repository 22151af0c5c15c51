using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>A deserialized state or collection value, which application code can change in place. Only its bytes are ever committed.</summary>
abstract class WorkingCopy(object? value, ByteString bytes)
{
    Snapshot? _snapshot;

    public object? Value { get; set; } = value;

    /// <summary>Gets the bytes that the value was read from or last saved to.</summary>
    public ByteString Bytes { get; protected set; } = bytes;

    /// <summary>Gets or sets the name of the value's collection, or null for a state.</summary>
    public string? Collection { get; set; }

    /// <summary>Gets or sets the row in which its turn has read or stored a collection value.</summary>
    public ValueRow Row { get; set; }

    /// <summary>Gets or sets whether application code has given the value to a collection, instead of reading it from there.</summary>
    public bool IsAssigned { get; set; }

    /// <summary>Gets or sets whether application code is known to keep the value beyond its turn.</summary>
    public bool IsKept { get; set; }

    /// <summary>Gets or sets whether reading the bytes has generated a part of the value, so that the next save must store it.</summary>
    public bool HasGeneratedValues { get; set; }

    /// <summary>Gets the codec of the value, or null if it has none.</summary>
    public virtual ValueCodec? Codec => null;

    public bool IsCaptured => _snapshot is not null;

    /// <summary>Gets the stored properties that the value's type does not declare, or null.</summary>
    public UnknownProperties? Unknown { get; init; }

    /// <summary>Gets the mutable objects of the value, as of its last comparison or save.</summary>
    public abstract IReadOnlySet<object> Parts { get; }

    /// <summary>Returns false if an object is certainly not among the <see cref="Parts"/>.</summary>
    public virtual bool MayContain(object part) => true;

    /// <summary>Notes that objects of the saved value were replaced by equal ones.</summary>
    public void Replace(object? equal)
    {
        Value = equal;
        DropSnapshot();
        OnReplaced();
    }

    /// <summary>Returns true if no field has changed since <see cref="Capture"/>. This costs far less than serializing.</summary>
    public bool IsIntact() => _snapshot?.IsCurrent() == true;

    /// <summary>Returns whether the stored members equal <see cref="Bytes"/>.</summary>
    public bool IsUnchanged() => IsIntact() || MatchesBytes();

    /// <summary>Like <see cref="IsUnchanged"/>, but ignores private members, such as a cache that a read-only method has filled.</summary>
    public bool LooksUnchanged() => IsUnchanged() || LooksLike(Bytes);

    public virtual bool LooksLike(ByteString other) => false;

    /// <summary>Serializes the value, and returns the same bytes as before if it has not changed.</summary>
    /// <exception cref="NotSupportedException">The value does not round-trip.</exception>
    public ByteString Save()
    {
        if (IsIntact()) return Bytes;
        DropSnapshot();
        Bytes = Write();
        HasGeneratedValues = false;
        return Bytes;
    }

    /// <summary>Records the value, which must equal <see cref="Bytes"/>.</summary>
    public Snapshot Capture() => _snapshot?.IsCurrent() == true ? _snapshot : _snapshot = new Snapshot(this);

    /// <summary>Like <see cref="Capture"/>, while the handler still runs. Its parallel code may have changed the value since it was saved.</summary>
    public Snapshot CaptureInTurn()
    {
        if (IsIntact()) return Capture();
        var snapshot = Capture();
        if (!MatchesBytes()) DropSnapshot();
        return snapshot;
    }

    protected void DropSnapshot() => _snapshot = null;

    protected abstract bool MatchesBytes();

    protected abstract ByteString Write();

    protected virtual void OnRestored()
    {
    }

    protected virtual void OnReplaced()
    {
    }

    public sealed class Snapshot(WorkingCopy copy)
    {
        readonly object? _value = copy.Value;
        readonly ByteString _bytes = copy.Bytes;
        readonly ObjectImage _image = new(copy.Value);

        public WorkingCopy Copy => copy;

        public bool IsCurrent() => ReferenceEquals(copy.Value, _value) && _image.IsCurrent();

        /// <summary>Undoes all later changes in the same objects, and returns false if a part of them remains.</summary>
        public bool TryRestore()
        {
            if (copy._snapshot == this && IsCurrent()) return true;
            _image.Restore();
            copy.Value = _value;
            copy.Bytes = _bytes;
            copy._snapshot = this;
            copy.OnRestored();
            try
            {
                return _image.IsComplete || copy.MatchesBytes();
            }
            catch (NotSupportedException)
            {
                return false;
            }
        }
    }
}
