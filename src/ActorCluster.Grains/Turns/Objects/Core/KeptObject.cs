using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>A change to the copy of an earlier turn that no turn stores.</summary>
/// <param name="Collection">The name of the copy's collection, or null if it is a state.</param>
/// <param name="Objects">The objects that have changed.</param>
/// <param name="IsBorrowed">Whether the code had them before the copy did, so that it may store them again when it chooses to.</param>
sealed record LostChange(string? Collection, List<object> Objects, bool IsBorrowed)
{
    /// <summary>Gets whether the turn has stored the changed object, while its original remains unchanged.</summary>
    public bool IsStoredElsewhere { get; init; }

    public string Description => Collection is null ? "a part of State" : $"a value of collection '{Collection}'";
}

/// <summary>A part of a turn's copy that application code keeps beyond that turn. A later change to it would never be stored.</summary>
/// <param name="value">The object.</param>
/// <param name="collection">The name of its collection, or null if it is a part of the state.</param>
/// <param name="codec">The codec of its copy. The copy itself is not kept, because it can be far larger.</param>
sealed class KeptObject(object value, string? collection, ValueCodec? codec)
{
    /// <summary>The image shows cheaply that nothing has changed. The fingerprint shows whether a change affects stored data.</summary>
    ObjectImage _image = new(value);
    byte[]? _fingerprint = codec?.FingerprintOf(value);

    /// <inheritdoc cref="LostChange.IsBorrowed"/>
    public bool IsBorrowed { get; init; }

    /// <summary>Gets or sets the number of the last search that has found it.</summary>
    public int LastFound { get; set; }

    /// <summary>Accepts the object as it is now.</summary>
    public void Rebase()
    {
        if (_image.IsCurrent()) return;
        _image = new ObjectImage(value);
        _fingerprint = codec?.FingerprintOf(value);
    }

    /// <summary>Returns a change that a turn does not store, or null. It then accepts the change, so that only one turn fails.</summary>
    public LostChange? TakeLostChange(TurnParts current)
    {
        if (_image.IsCurrent()) return null;
        var before = _image;
        var fingerprint = _fingerprint;
        Rebase();
        if (current.OwnerOf(value) is not null) return StoredElsewhere(current, fingerprint);

        var changed = before.ChangedObjects().ToList();
        var hasSameData = fingerprint is null ? changed.Count == 0 : fingerprint.AsSpan().SequenceEqual(_fingerprint);
        if (hasSameData) return null;

        var storedAgain = before.Objects.Where(part => current.OwnerOf(part) is not null).ToArray();
        var stored = new ObjectGraph(storedAgain, static (_, layout) => layout.IsData).Objects;
        var hasChangedObjects = changed.Count > 0;
        changed.RemoveAll(stored.Contains);
        if (hasChangedObjects && changed.Count == 0) return null;
        var isStored = _fingerprint is not null && current.StoresEqualOf(value, _fingerprint);
        return isStored ? StoredElsewhere(current, fingerprint) : new LostChange(collection, changed, IsBorrowed);
    }

    /// <summary>In plain C#, the original would have changed too. The turn does not fail, because code may use the object as a template.</summary>
    LostChange? StoredElsewhere(TurnParts current, byte[]? original)
    {
        if (collection is not null || IsBorrowed || original is null || original.AsSpan().SequenceEqual(_fingerprint)) return null;
        return current.StateKeepsEqualOf(value, original) ? new LostChange(null, [], IsBorrowed: true) { IsStoredElsewhere = true } : null;
    }
}
