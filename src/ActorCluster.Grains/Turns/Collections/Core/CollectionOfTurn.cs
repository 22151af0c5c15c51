using ActorCluster.Grains.Model;
using ActorCluster.Grains.Storage;
using ActorCluster.Protocol.Grains;
using ActorCluster.Serialization;
using Google.Protobuf;

namespace ActorCluster.Grains.Turns;

/// <summary>A value that application code may hold and change in place.</summary>
readonly record struct TrackedValue(ValueCodec Codec, WorkingCopy Copy);

/// <summary>A tracked value at one moment, with its location.</summary>
readonly record struct CapturedValue(string Collection, string Shape, ByteString Row, ValueCodec Codec, WorkingCopy.Snapshot Snapshot);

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

    /// <summary>The beginning of the shape of a collection whose keys are positions.</summary>
    public const string SequenceShape = "list or queue";

    /// <summary>The approximate memory size of a tracked value, excluding its bytes.</summary>
    public const int OverheadBytes = 128;

    CollectionInfo _info = stored?.Clone() ?? new CollectionInfo { Shape = shape };
    readonly Dictionary<ByteString, TrackedValue> _tracked = [];
    CollectionInfo? _saved = stored;

    /// <summary>The values that a read-only turn has released. They keep their identity for as long as its code refers to them.</summary>
    Dictionary<ByteString, WeakReference>? _released;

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

    public IEnumerable<WorkingCopy> Copies => _tracked.Values.Select(tracked => tracked.Copy);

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
        var unknown = turn.UnknownOf(boxed, codec, replaces is null ? null : _tracked.GetValueOrDefault(RowOf(replaces)).Copy?.Unknown);
        var decoded = new Decoded(boxed, unknown);
        var copy = codec.Track(decoded, Checked(codec.Write(decoded)));
        copy.IsAssigned = true;
        return new TrackedValue(codec, copy);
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
        turn.Change(row, value.Copy.Bytes);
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

    /// <summary>Returns the rows in a range of keys. If the turn ends between two rows, the scan continues in the turn that resumes it.</summary>
    /// <param name="from">The first key, or null for the start of the collection.</param>
    /// <param name="to">The end of the range, or null for the end of the collection.</param>
    /// <param name="backwards">Whether to start with the last row.</param>
    /// <param name="itemsMove">Whether keys are positions, so that another turn may have moved the items.</param>
    public IEnumerable<(CollectionOfTurn Items, ByteString Row, ByteString Bytes)> Scan(
        byte[]? from, byte[]? to, bool backwards, bool itemsMove = false)
    {
        for (CollectionOfTurn? items = this, resumed; items is { Count: > 0 }; items = resumed)
        {
            resumed = null;
            var version = items.Version;
            var prefixLength = items._info.Prefix.Length;
            foreach (var (row, bytes) in items.RowsIn(from, to, backwards))
            {
                yield return (items, row, bytes);
                var current = items.InRunningTurn();
                if (items.Version != version) throw Modified();
                if (items.Count == 0) yield break;
                if (current == items) continue;

                if (current.Version != 0 || (itemsMove && current.HasMoved(row, items))) throw Modified();
                if (backwards) to = [.. row.Span[prefixLength..]];
                else from = [.. row.Span[prefixLength..], 0];
                resumed = current;
                break;
            }
        }
    }

    /// <summary>Returns the encoded key of a row that <see cref="Scan"/> has just returned.</summary>
    public ReadOnlySpan<byte> KeyOf(ByteString row) => row.Span[_info.Prefix.Length..];

    /// <summary>Returns the value of a row.</summary>
    public T Read<T>(ByteString row, ByteString bytes, ValueCodec codec)
    {
        if (_tracked.TryGetValue(row, out var known))
        {
            if (known.Codec != codec) throw new InvalidOperationException($"Collection '{name}' is used with two different value types in one turn.");
            if (!turn.IsReadOnly) turn.UsedValues.Add(known.Copy.Value);
            return (T)known.Copy.Value!;
        }

        var read = _released?.GetValueOrDefault(row)?.Target is T alive ? new Decoded(alive, null) : Decode(bytes, codec);
        if (read.Generated is { } member && name[0] != ReservedPrefix && codec.TryWrite(read) is { } generated && !generated.Equals(bytes))
        {
            bytes = turn.Complete(new IncompleteRow(name, Shape, row, bytes), generated, member);
            read = Decode(bytes, codec);
        }

        turn.NoteUnknown(read);
        Track(row, new TrackedValue(codec, codec.Track(read, bytes)));
        return (T)read.Value!;
    }

    /// <summary>Replaces the bytes of a row, unless it has changed or its collection was cleared.</summary>
    public void TryReplace(ByteString row, ByteString expected, ByteString bytes)
    {
        if (_info.Count > 0 && row.Span.StartsWith(_info.Prefix.Span) && expected.Equals(Find(row))) turn.Change(row, bytes);
    }

    public void ReleaseCopies() => _tracked.Clear();

    public IEnumerable<CapturedValue> Capture(Func<object?, bool> matches, Func<WorkingCopy, WorkingCopy.Snapshot> capture) =>
        from tracked in _tracked
        where tracked.Value.Codec.IsMutable && matches(tracked.Value.Copy.Value)
        select new CapturedValue(name, Shape, tracked.Key, tracked.Value.Codec, capture(tracked.Value.Copy));

    public void Continue(CapturedValue value) => _tracked[value.Row] = new TrackedValue(value.Codec, value.Snapshot.Copy);

    /// <summary>Returns to an earlier description, without any tracked values.</summary>
    public void Reset(CollectionInfo? info, int version)
    {
        _saved = info;
        _info = info?.Clone() ?? new CollectionInfo { Shape = Shape };
        _tracked.Clear();
        Version = version;
    }

    /// <summary>Checks the values of a read-only turn, and stops keeping them in memory.</summary>
    public void ReleaseValues()
    {
        Save();
        _released = _released?.Where(released => released.Value.IsAlive).ToDictionary() ?? [];
        foreach (var (row, tracked) in _tracked) _released[row] = new WeakReference(tracked.Copy.Value);
        _tracked.Clear();
    }

    /// <summary>Records the values that were changed in place, and the collection's description, as changes of the turn.</summary>
    public void Save()
    {
        foreach (var (row, (codec, copy)) in _tracked)
        {
            if (!codec.IsMutable || (turn.IsReadOnly ? copy.LooksUnchanged() : copy.IsUnchanged())) continue;
            if (turn.IsReadOnly) throw turn.Fail($"A read-only handler changed a value of collection '{name}'.");
            var bytes = copy.Save();
            if (bytes.Length > GrainLimits.CollectionValueBytes) throw turn.Fail(TooLarge(bytes));
            turn.Change(row, bytes);
        }

        var info = _info.Count == 0 ? null : _info;
        if (Equals(info, _saved)) return;
        turn.Change(CollectionKeys.InfoOf(name), info?.ToByteString());
        _saved = info?.Clone();
    }

    public InvalidDataException Damaged() => new($"Collection '{name}' lacks an item. A restore may still be in progress.");

    InvalidOperationException Modified() => new($"Collection '{name}' was modified while it was being enumerated.");

    CollectionOfTurn InRunningTurn() => turn.Current == turn ? this : turn.Current.Open(name, Shape);

    ByteString? Find(ByteString row) => turn.View.Find(row);

    bool HasMoved(ByteString row, CollectionOfTurn before) =>
        _info.Prefix != before._info.Prefix || (!_info.Equals(before._info) && Find(row) != before.Find(row));

    IEnumerable<(ByteString Row, ByteString Bytes)> RowsIn(byte[]? from, byte[]? to, bool backwards)
    {
        var end = to is null ? UnsafeByteOperations.UnsafeWrap(CollectionKeys.EndOf(_info.Prefix.Span)) : RowOf(to);
        return CollectionView.Scan(() => turn.View, RowOf(from ?? []), end, backwards);
    }

    Decoded Decode(ByteString bytes, ValueCodec codec)
    {
        try
        {
            return codec.Decode(bytes);
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"A value of collection '{name}' cannot be read: {e.Message}", e.InnerException);
        }
    }

    void Track(ByteString row, TrackedValue value)
    {
        // The runtime never changes the values of its own collections in place.
        if (name[0] == ReservedPrefix || value.Copy.Value is null || (!value.Codec.IsMutable && value.Copy.Unknown is null)) return;
        turn.Reserve(OverheadBytes + value.Copy.Bytes.Length);
        if (!turn.IsReadOnly) turn.UsedValues.Add(value.Copy.Value);
        value.Copy.Collection = name;
        value.Copy.Row = new ValueRow(row, CanMove: Shape.StartsWith(SequenceShape, StringComparison.Ordinal));
        _tracked[row] = value;
    }

    /// <summary>Makes the collection empty. Its next item gets a new prefix, so no read ever passes over the removed rows.</summary>
    void Forget()
    {
        (_info.Prefix, _info.Count, _info.Head) = (ByteString.Empty, 0, 0);
        _tracked.Clear();
        turn.NoteEmptied();
    }

    ByteString RowOf(byte[] key) => UnsafeByteOperations.UnsafeWrap((byte[])[.. _info.Prefix.Span, .. key]);

    ByteString Checked(ByteString value) =>
        value.Length <= GrainLimits.CollectionValueBytes ? value : throw new ArgumentException(TooLarge(value), nameof(value));

    string TooLarge(ByteString value) => $"A value of collection '{name}' has {value.Length} bytes; the limit is {GrainLimits.CollectionValueBytes}.";
}
