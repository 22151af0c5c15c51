using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>A change to the copy of an earlier turn that no turn stores.</summary>
/// <param name="Holder">The name of the field or delegate that refers to the copy.</param>
/// <param name="Collection">The name of the copy's collection, or null if it is a state.</param>
/// <param name="FailsTurn">Whether the change is certainly a mistake of this turn. Any other is logged.</param>
sealed record LostChange(string Holder, string? Collection, bool FailsTurn)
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

    /// <summary>The number of objects that every turn compares. The others wait until enough turns have paid for them.</summary>
    readonly int _objectsPerTurn;

    /// <summary>The image shows cheaply that nothing has changed. The fingerprint shows whether a change affects stored data.</summary>
    ObjectImage _image;
    byte[]? _fingerprint;
    StoredOriginal _original;

    /// <summary>What the turns since the last complete comparison have paid, in objects.</summary>
    long _credit;

    bool _hasOutsideChange;

    /// <param name="value">The object.</param>
    /// <param name="copy">The copy that it is a part of.</param>
    /// <param name="current">The copies of the turn that has just ended.</param>
    /// <param name="limit">Bounds the comparison in each turn.</param>
    public KeptObject(object value, WorkingCopy copy, TurnParts current, SearchLimit limit)
    {
        _objectsPerTurn = limit.Objects;
        _value = value;
        _codec = copy.Codec;
        _image = new(value);
        _fingerprint = _codec?.FingerprintOf(value);
        _original = OriginalIn(copy, current);
    }

    public required string Holder { get; set; }

    /// <summary>Gets or sets whether the code had the object before the copy did, so that it may store it again when it chooses to.</summary>
    public bool IsBorrowed { get; set; }

    /// <summary>Gets or sets whether code outside the holder's turns, such as a service, may have a right to change the object.</summary>
    public bool MayBeShared { get; set; }

    /// <summary>Gets the cost of a complete comparison, which serializes the object if its image is incomplete.</summary>
    int Cost => _image.Count + (_image.IsComplete ? 0 : _fingerprint?.Length ?? 0);

    /// <summary>Keeps the turn that begins from being blamed for what other code has changed.</summary>
    /// <param name="areExpected">Whether such changes are not reported either.</param>
    public void NoteOutsideChanges(bool areExpected)
    {
        MayBeShared |= areExpected;
        var mayHideChange = MayBeShared && !_image.IsComplete && Cost <= _objectsPerTurn;
        if (!mayHideChange && !_image.HasChangeInFirst(_objectsPerTurn)) return;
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
        // A turn that has used as much data compares everything, because it may have stored the change.
        var credit = _credit + _objectsPerTurn + current.Bytes;
        var looksUnchanged = Cost > _objectsPerTurn && !_image.HasChangeInFirst(_objectsPerTurn);
        if (looksUnchanged && credit < Cost)
        {
            _credit = credit;
            return null;
        }

        // A change may be older than this turn if nothing has compared that part of the object since.
        var mayBeOlder = _hasOutsideChange || (looksUnchanged && (_credit > 0 || MayBeShared));
        _hasOutsideChange = false;
        _credit = 0;
        if (_image.IsCurrent() || TakeChange(current) is not { } lost) return null;
        return mayBeOlder ? lost with { FailsTurn = false } : lost;
    }

    LostChange? TakeChange(TurnParts current)
    {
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
        if (changed.Count > 0 && changed.TrueForAll(stored.Contains)) return null;
        if (!IsStoredAsClone(current)) return new LostChange(Holder, _original.Collection, FailsTurn: !IsBorrowed);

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
        return remains ? new LostChange(Holder, null, FailsTurn: false) { IsStoredElsewhere = true } : null;
    }

    StoredOriginal OriginalIn(WorkingCopy copy, TurnParts current) =>
        new(copy.Collection, copy.Row, _fingerprint, copy.Collection is null && copy.Value != _value ? current.PositionOf(_value) : null);
}
