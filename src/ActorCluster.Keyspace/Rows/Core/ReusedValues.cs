using Google.Protobuf;

namespace ActorCluster.Keyspace.Rows;

/// <summary>
/// Tracks the values of a row store that it may overwrite in place, so that a small change of a large row allocates little.
/// Invariant: no view has these values, and callers have only borrowed them.
/// </summary>
sealed class ReusedValues
{
    /// <summary>The number of values that can be overwritten. It bounds the table, which the size of the store does not include.</summary>
    const int MaxValues = 1024;

    readonly Dictionary<ByteString, byte[]> _arrays = new(ReferenceEqualityComparer.Instance);

    /// <summary>Returns a copy of a row's next value, which takes the memory of the previous one if nothing else can see that.</summary>
    public ByteString Copy(ReadOnlySpan<byte> value, ByteString? previous)
    {
        byte[]? array = null;
        if (previous is not null) _arrays.Remove(previous, out array);

        // A little spare capacity lets the value change its length.
        var spare = value.Length / 64;
        if (array is null || array.Length < value.Length || array.Length > value.Length + (2 * spare))
            array = GC.AllocateUninitializedArray<byte>(value.Length + spare);
        value.CopyTo(array);
        var copy = UnsafeByteOperations.UnsafeWrap(array.AsMemory(0, value.Length));
        if (_arrays.Count == MaxValues) _arrays.Clear();
        _arrays[copy] = array;
        return copy;
    }

    /// <summary>Keeps a value from ever being overwritten.</summary>
    public void Freeze(ByteString value)
    {
        if (_arrays.Count > 0) _arrays.Remove(value);
    }

    /// <summary>Freezes each row before it is returned.</summary>
    public IEnumerable<Row> Freeze(IEnumerable<Row> rows)
    {
        foreach (var row in rows)
        {
            Freeze(row.Value);
            yield return row;
        }
    }

    public void FreezeAll() => _arrays.Clear();
}
