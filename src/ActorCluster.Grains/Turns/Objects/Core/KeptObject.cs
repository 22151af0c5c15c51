using ActorCluster.Serialization;

namespace ActorCluster.Grains;

/// <summary>A part of a turn's copy that application code keeps beyond that turn. A later change to it would never be stored.</summary>
/// <param name="value">The object.</param>
/// <param name="collection">The name of its collection, or null if it is a part of the state.</param>
/// <param name="codec">The codec of its copy. The copy itself is not kept, because it can be far larger.</param>
sealed class KeptObject(object value, string? collection, ValueCodec? codec)
{
    /// <summary>The image shows cheaply that nothing has changed. The fingerprint shows whether a change affects stored data.</summary>
    ObjectImage _image = new(value);
    byte[]? _fingerprint = codec?.FingerprintOf(value);

    public bool IsInState => collection is null;

    public string Description => collection is null ? "a part of State" : $"a value of collection '{collection}'";

    /// <summary>Gets whether the code had the object before the copy did, so that it may store the object again when it chooses to.</summary>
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

    /// <summary>Returns whether the object has a change that a turn does not store. It then accepts the change, so that only one turn fails.</summary>
    public bool TakeLostChange(TurnParts current)
    {
        if (_image.IsCurrent()) return false;
        var before = _image;
        var fingerprint = _fingerprint;
        Rebase();
        if (current.OwnerOf(value) is not null) return false;

        var changed = before.ChangedObjects().ToList();
        var hasSameData = fingerprint is null ? changed.Count == 0 : fingerprint.AsSpan().SequenceEqual(_fingerprint);
        if (hasSameData) return false;

        var storedAgain = before.Objects.Where(part => current.OwnerOf(part) is not null).ToArray();
        var stored = new ObjectGraph(storedAgain, static (_, layout) => layout.IsData).Objects;
        if (changed.Count > 0 && changed.TrueForAll(stored.Contains)) return false;
        return _fingerprint is null || !current.StoresEqualOf(value, _fingerprint);
    }
}
