using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Collections;

/// <summary>A value that application code may hold and change in place.</summary>
/// <param name="Collection">The name of its collection.</param>
/// <param name="Codec">Its codec.</param>
/// <param name="Value">The value, with its unknown properties.</param>
/// <param name="Bytes">The bytes that the value was read from or written to.</param>
sealed record TrackedValue(string Collection, ValueCodec Codec, Decoded Value, ByteString Bytes);

/// <summary>
/// One collection as a turn sees it: a map from encoded keys to values. It returns the same object for a key throughout the turn, and saves the
/// objects that were changed in place when the turn ends.
/// </summary>
/// <param name="turn">The collections of the turn.</param>
/// <param name="name">The collection's name.</param>
/// <param name="stored">The collection's stored description, or null if it is empty.</param>
/// <param name="shape">The shape with which the turn uses the collection.</param>
sealed class CollectionOfTurn(CollectionsOfTurn turn, string name, CollectionInfo? stored, string shape)
{
    /// <summary>The first character of the names of the runtime's own collections.</summary>
    public const char ReservedPrefix = '$';

    /// <summary>The approximate memory size of a tracked value, excluding its bytes.</summary>
    const int OverheadBytes = 128;

    readonly CollectionInfo _info = stored?.Clone() ?? new CollectionInfo { Shape = shape };
    readonly Dictionary<ByteString, TrackedValue> _tracked = [];
    CollectionInfo? _saved = stored;

    public string Name => name;

    public string Shape => _info.Shape;

    public int Count => checked((int)_info.Count);

    /// <summary>Gets or sets the position of the first item of a list or a queue.</summary>
    public long Head
    {
        get => _info.Head;
        set => _info.Head = value;
    }

    /// <summary>Gets or sets a number that changes whenever the enumerators of the collection become invalid.</summary>
    public int Version { get; set; }

    public IEnumerable<TrackedValue> Tracked => _tracked.Values;

    public bool Contains(byte[] key) => _info.Count > 0 && turn.View.Find(RowOf(key)) is not null;

    public bool TryGet<T>(byte[] key, ValueCodec codec, out T value)
    {
        var row = RowOf(key);
        var bytes = _info.Count == 0 ? null : turn.View.Find(row);
        value = bytes is null ? default! : Read<T>(row, bytes, codec);
        return bytes is not null;
    }

    /// <summary>Serializes a value that is about to be stored. It changes nothing, so a handler can catch its exceptions and continue.</summary>
    /// <param name="value">The value.</param>
    /// <param name="codec">Its codec.</param>
    /// <param name="replaces">The key of the value that it replaces, whose unknown properties it inherits if the turn has read that value.</param>
    public TrackedValue Serialize<T>(T value, ValueCodec codec, byte[]? replaces)
    {
        turn.CheckWritable(adds: true);
        object? boxed = value;
        var unknown = turn.UnknownOf(boxed, codec, replaces is null ? null : _tracked.GetValueOrDefault(RowOf(replaces))?.Value.Unknown);
        var decoded = new Decoded(boxed, unknown);
        return new TrackedValue(name, codec, decoded, Checked(codec.Write(decoded)));
    }

    /// <summary>Stores a value.</summary>
    /// <param name="key">The key.</param>
    /// <param name="value">The result of <see cref="Serialize"/>.</param>
    /// <param name="isNew">Whether the collection does not have the key yet.</param>
    public void Set(byte[] key, TrackedValue value, bool isNew)
    {
        if (key.Length > GrainLimits.CollectionKeyBytes)
        {
            throw new ArgumentException(
                $"A key of collection '{name}' has {key.Length} bytes; the limit is {GrainLimits.CollectionKeyBytes}.", nameof(key));
        }

        if (_info.Prefix.IsEmpty) _info.Prefix = turn.Create();
        var row = RowOf(key);
        turn.Change(row, value.Bytes);
        _tracked.Remove(row);
        Track(row, value);
        if (!isNew) return;
        _info.Count++;
        Version++;
    }

    /// <summary>Removes a key that exists.</summary>
    public void Remove(byte[] key)
    {
        turn.CheckWritable(adds: false);
        var row = RowOf(key);
        turn.Change(row, null);
        _tracked.Remove(row);
        if (--_info.Count == 0) Forget();
    }

    /// <summary>Moves a value to an unused key without deserializing it.</summary>
    public void Move(byte[] from, byte[] to)
    {
        var (source, target) = (RowOf(from), RowOf(to));
        turn.Change(target, turn.View.Find(source) ?? throw Damaged());
        turn.Change(source, null);
        if (_tracked.Remove(source, out var tracked)) _tracked[target] = tracked;
    }

    public void Clear()
    {
        turn.CheckWritable(adds: false);
        if (_info.Count == 0) return;
        turn.Drop(_info.Prefix);
        Forget();
    }

    /// <summary>Returns the rows in a range of keys. A null bound is the start or the end of the collection.</summary>
    public IEnumerable<(ByteString Row, ByteString Bytes)> Scan(byte[]? from, byte[]? to, bool backwards)
    {
        if (_info.Count == 0) yield break;
        var version = Version;
        var end = to is null ? UnsafeByteOperations.UnsafeWrap(CollectionKeys.EndOf(_info.Prefix.Span)) : RowOf(to);
        foreach (var row in CollectionView.Scan(() => turn.View, RowOf(from ?? []), end, backwards))
        {
            yield return row;
            turn.CheckRunning();
            if (version != Version) throw new InvalidOperationException($"Collection '{name}' was modified while it was being enumerated.");
            if (_info.Count == 0) yield break;
        }
    }

    /// <summary>Returns the encoded key of a row that <see cref="Scan"/> has just returned.</summary>
    public ReadOnlySpan<byte> KeyOf(ByteString row) => row.Span[_info.Prefix.Length..];

    /// <summary>Returns the value of a row.</summary>
    public T Read<T>(ByteString row, ByteString bytes, ValueCodec codec)
    {
        if (_tracked.TryGetValue(row, out var known))
        {
            return ReferenceEquals(known.Codec, codec) ? (T)known.Value.Value!
                : throw new InvalidOperationException($"Collection '{name}' is used with two different value types in one turn.");
        }

        var read = Decode(bytes, codec);
        turn.NoteUnknown(read);
        Track(row, new TrackedValue(name, codec, read, bytes));
        return (T)read.Value!;
    }

    /// <summary>Records the values that were changed in place, and the collection's description, as changes of the turn.</summary>
    public void Save()
    {
        List<(ByteString Row, TrackedValue Value)>? changed = null;
        foreach (var (row, tracked) in _tracked)
        {
            var (_, codec, value, bytes) = tracked;
            if (!codec.IsMutable || (turn.IsReadOnly ? codec.LooksUnchanged(value, bytes) : codec.IsUnchanged(value, bytes))) continue;
            if (turn.IsReadOnly) throw new InvalidOperationException($"A read-only handler changed a value of collection '{name}'.");
            (changed ??= []).Add((row, tracked with { Bytes = Checked(codec.Write(value)) }));
        }

        foreach (var (row, value) in changed ?? [])
        {
            turn.Change(row, value.Bytes);
            _tracked[row] = value;
        }

        var info = _info.Count == 0 ? null : _info;
        if (Equals(info, _saved)) return;
        turn.Change(CollectionKeys.InfoOf(name), info?.ToByteString());
        _saved = info?.Clone();
    }

    public InvalidDataException Damaged() => new($"Collection '{name}' lacks an item. A restore may still be in progress.");

    Decoded Decode(ByteString bytes, ValueCodec codec)
    {
        try
        {
            return codec.Read(bytes);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"A value of collection '{name}' cannot be read: {e.Message}", e.InnerException);
        }
    }

    void Track(ByteString row, TrackedValue value)
    {
        // The runtime never changes the values of its own collections in place.
        if (name[0] == ReservedPrefix || value.Value.Value is null || (!value.Codec.IsMutable && value.Value.Unknown is null)) return;
        if (turn.TryTrack(OverheadBytes + value.Bytes.Length)) _tracked[row] = value;
    }

    /// <summary>Makes the collection empty. Its next item gets a new prefix, so no read ever passes over the removed rows.</summary>
    void Forget()
    {
        (_info.Prefix, _info.Count, _info.Head) = (ByteString.Empty, 0, 0);
        _tracked.Clear();
        turn.NoteEmptied();
    }

    ByteString RowOf(byte[] key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. _info.Prefix.Span, .. key]);

    ByteString Checked(ByteString value) => value.Length <= GrainLimits.CollectionValueBytes ? value : throw new ArgumentException(
        $"A value of collection '{name}' has {value.Length} bytes; the limit is {GrainLimits.CollectionValueBytes}.", nameof(value));
}
