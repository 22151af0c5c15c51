using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>A change to the copy of an earlier turn that no turn stores.</summary>
/// <param name="Collection">The name of the copy's collection, or null if it is a state.</param>
/// <param name="Objects">The objects that have changed.</param>
/// <param name="IsBorrowed">Whether the code had them before the copy did, so that it may store them again when it chooses to.</param>
sealed record LostChange(string? Collection, List<object> Objects, bool IsBorrowed)
{
    /// <summary>Gets whether the turn has stored the changed object, while its original may lack that change.</summary>
    public bool IsStoredElsewhere { get; init; }

    public string Description => Collection is null ? "a part of State" : $"a value of collection '{Collection}'";
}

/// <summary>A part of a turn's copy that application code keeps beyond that turn. A later change to it would never be stored.</summary>
sealed class KeptObject
{
    readonly object _value;

    /// <summary>The codec of its copy. The copy itself is not kept, because it can be far larger.</summary>
    readonly ValueCodec? _codec;

    /// <summary>The image shows cheaply that nothing has changed. The fingerprint shows whether a change affects stored data.</summary>
    ObjectImage _image;
    byte[]? _fingerprint;
    StoredOriginal _original;

    /// <param name="value">The object.</param>
    /// <param name="copy">The copy that it is a part of.</param>
    /// <param name="current">The copies of the turn that has just ended.</param>
    public KeptObject(object value, WorkingCopy copy, TurnParts current)
    {
        _value = value;
        _codec = copy.Codec;
        _image = new(value);
        _fingerprint = _codec?.FingerprintOf(value);
        _original = OriginalIn(copy, current);
    }

    /// <inheritdoc cref="LostChange.IsBorrowed"/>
    public bool IsBorrowed { get; set; }

    /// <summary>Gets or sets the number of the last search that has found it.</summary>
    public int LastFound { get; set; }

    /// <summary>Accepts the object as it is now.</summary>
    public void Rebase()
    {
        if (_image.IsCurrent()) return;
        _image = new ObjectImage(_value);
        _fingerprint = _codec?.FingerprintOf(_value);
    }

    /// <summary>Notes the object's new place if a turn has stored it again.</summary>
    public void FollowIfStored(TurnParts current)
    {
        if (current.OwnerOf(_value) is { } owner) _original = OriginalIn(owner, current);
    }

    /// <summary>Returns a change that a turn does not store, or null. It then accepts the change, so that only one turn fails.</summary>
    public LostChange? TakeLostChange(TurnParts current)
    {
        if (_image.IsCurrent()) return null;
        var before = _image;
        var fingerprint = _fingerprint;
        Rebase();
        if (current.OwnerOf(_value) is not null)
        {
            var elsewhere = StoredElsewhere(current);
            FollowIfStored(current);
            return elsewhere;
        }

        var changed = before.ChangedObjects().ToList();
        var hasSameData = fingerprint is null ? changed.Count == 0 : fingerprint.AsSpan().SequenceEqual(_fingerprint);
        if (hasSameData) return null;

        var storedAgain = before.Objects.Where(part => current.OwnerOf(part) is not null).ToArray();
        var stored = new ObjectGraph(storedAgain, static (_, layout) => layout.IsData).Objects;
        var hasChangedObjects = changed.Count > 0;
        changed.RemoveAll(stored.Contains);
        if (hasChangedObjects && changed.Count == 0) return null;
        if (!IsStoredAsClone(current)) return new LostChange(_original.Collection, changed, IsBorrowed);

        // In plain C# too, the stored data would no longer refer to this object.
        var ambiguous = StoredElsewhere(current);
        IsBorrowed = true;
        return ambiguous;
    }

    bool IsStoredAsClone(TurnParts current) => _fingerprint is { } changed
        && current.StoresEqualOf(_value, changed)
        && (IsBorrowed || _original.IsReplaced(current, _value, changed));

    /// <summary>In plain C#, the original would have changed too. The turn does not fail, because code may use the object as a template.</summary>
    LostChange? StoredElsewhere(TurnParts current)
    {
        if (IsBorrowed || _fingerprint is not { } changed || changed.AsSpan().SequenceEqual(_original.Fingerprint)) return null;
        var remains = _original.Remains(current, _value, changed);
        return remains ? new LostChange(null, [], IsBorrowed: true) { IsStoredElsewhere = true } : null;
    }

    StoredOriginal OriginalIn(WorkingCopy copy, TurnParts current) =>
        new(copy.Collection, copy.Row, _fingerprint, copy.Collection is null && copy.Value != _value ? current.PositionOf(_value) : null);
}
