using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>A change to the copy of an earlier turn that no turn stores.</summary>
/// <param name="Holder">The name of the field or delegate that refers to the copy.</param>
/// <param name="Collection">The name of the copy's collection, or null if it is a state.</param>
/// <param name="IsOfTurn">Whether the turn has made the change. Otherwise, code outside the turns has, and there is no call to fail.</param>
sealed record LostChange(string Holder, string? Collection, bool IsOfTurn)
{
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

    bool _hasOutsideChange;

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

    public required string Holder { get; set; }

    /// <summary>Gets or sets whether the code had the object before the copy did, so that the stored data is only a snapshot of it.</summary>
    public bool IsBorrowed { get; set; }

    /// <summary>Gets or sets whether code outside the holder's turns, such as a service, may have a right to change the object.</summary>
    public bool MayBeShared { get; set; }

    /// <summary>Gets whether a shared service has it, whose changes during a turn are none of that turn's.</summary>
    public bool BelongsToService { get; init; }

    /// <summary>Keeps the turn that begins from being blamed for what other code has changed.</summary>
    /// <param name="areExpected">Whether such changes are not reported either.</param>
    public void NoteOutsideChanges(bool areExpected)
    {
        MayBeShared |= areExpected;
        var mayHideChange = MayBeShared && !_image.IsComplete;
        if (!mayHideChange && !_image.HasChange()) return;
        if (MayBeShared) Rebase();
        else _hasOutsideChange = _fingerprint is null || !_fingerprint.AsSpan().SequenceEqual(_codec?.FingerprintOf(_value));
    }

    /// <summary>Accepts the object as it is now.</summary>
    public void Rebase()
    {
        _hasOutsideChange = false;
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
        var isOlder = _hasOutsideChange;
        _hasOutsideChange = false;
        if (_image.IsCurrent() || !TakeChange(current) || BelongsToService) return null;
        return new LostChange(Holder, _original.Collection, IsOfTurn: !isOlder);
    }

    /// <summary>Accepts a change, and returns whether the stored data lacks it where plain C# would show it.</summary>
    bool TakeChange(TurnParts current)
    {
        var before = _image;
        var fingerprint = _fingerprint;
        Rebase();
        if (current.OwnerOf(_value) is not null)
        {
            var elsewhere = IsStoredElsewhere(current);
            FollowIfStored(current);
            return elsewhere;
        }

        var changed = before.ChangedObjects().ToList();
        var hasSameData = fingerprint is null ? changed.Count == 0 : fingerprint.AsSpan().SequenceEqual(_fingerprint);
        if (hasSameData) return false;

        var storedAgain = before.Objects.Where(part => current.OwnerOf(part) is not null).ToArray();
        var stored = new ObjectGraph(storedAgain, static (_, layout) => layout.IsData).Objects;
        if (changed.Count > 0 && changed.TrueForAll(stored.Contains)) return false;
        if (!IsStoredAsClone(current)) return true;

        // In plain C# too, the stored data would no longer refer to this object.
        var ambiguous = IsStoredElsewhere(current);
        IsBorrowed = true;
        return ambiguous;
    }

    bool IsStoredAsClone(TurnParts current) => _fingerprint is { } changed
        && current.StoresEqualOf(_value, changed)
        && (IsBorrowed || _original.IsReplaced(current, _value, changed));

    /// <summary>In plain C#, the original would have changed too.</summary>
    bool IsStoredElsewhere(TurnParts current) => !IsBorrowed && _fingerprint is { } changed
        && !changed.AsSpan().SequenceEqual(_original.Fingerprint) && _original.Remains(current, _value, changed);

    StoredOriginal OriginalIn(WorkingCopy copy, TurnParts current) =>
        new(copy.Collection, copy.Row, _fingerprint, copy.Collection is null && copy.Value != _value ? current.PositionOf(_value) : null);
}
