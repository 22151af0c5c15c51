using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>The field values of a stored object graph at one moment. Restoring them undoes a change, and keeps all references valid.</summary>
sealed class ObjectImage
{
    readonly List<(object Original, object Copy, ObjectLayout Layout)> _objects = new(capacity: 1);

    public ObjectImage(object? root)
    {
        if (root is null or string) return;
        var layout = ObjectLayout.Of(root);
        if (layout.IsLeaf) Record(root, layout);
        else _ = new ObjectGraph(root, Record);
    }

    /// <summary>Gets whether the image shows every change. Otherwise, only the serializer can compare the graph.</summary>
    public bool IsComplete { get; private set; } = true;

    /// <summary>Returns true if the graph has certainly not changed.</summary>
    public bool IsCurrent() => IsComplete && !HasChange();

    /// <summary>Returns whether a field of a known object has changed.</summary>
    public bool HasChange() => _objects.Exists(static known => !known.Layout.HaveSameFields(known.Original, known.Copy));

    /// <summary>Gets the objects that can change.</summary>
    public IEnumerable<object> Objects => _objects.Select(known => known.Original);

    public IEnumerable<object> ChangedObjects() =>
        _objects.Where(known => !known.Layout.HaveSameFields(known.Original, known.Copy)).Select(known => known.Original);

    public void Restore()
    {
        foreach (var (original, copy, layout) in _objects)
        {
            if (layout.HaveSameFields(original, copy)) continue;
            if (original is Array items) Array.Copy((Array)copy, items, items.Length);
            foreach (var field in layout.Fields) field.SetValue(original, field.GetValue(copy));
        }
    }

    bool Record(object value, ObjectLayout layout)
    {
        if (layout.IsImmutable) return false;
        if (layout.HidesData) IsComplete = false;
        if (layout.IsData && layout.CanChange) _objects.Add((value, ObjectCloner.MemberwiseClone(value), layout));
        return layout.IsData;
    }
}
