using System.Collections;
using System.Runtime.CompilerServices;

namespace ActorCluster.Serialization;

/// <summary>Copies object graphs field by field, without running application code. An object that occurs twice has one clone.</summary>
/// <param name="keeps">Returns whether an object stays itself. Its references are not followed.</param>
sealed class ObjectCloner(Func<object, ObjectLayout, bool> keeps)
{
    readonly Dictionary<object, object> _clones = new(ReferenceEqualityComparer.Instance);
    readonly HashSet<object> _pinned = new(ReferenceEqualityComparer.Instance);
    readonly Queue<object> _unlinked = new();

    [UnsafeAccessor(UnsafeAccessorKind.Method)]
    public static extern object MemberwiseClone(object value);

    /// <summary>Keeps an object and everything that it refers to from being cloned.</summary>
    public void Pin(object root) =>
        _pinned.UnionWith(new ObjectGraph(root, (value, layout) => !_pinned.Contains(value) && Enters(value, layout)).Objects);

    /// <summary>Pins the keys of a hash table, because the hash code of a clone can differ.</summary>
    public void PinKeysOf(object value, ObjectLayout layout)
    {
        if (!layout.HasObjectKeys) return;
        foreach (var key in (value as IDictionary)?.Keys ?? (IEnumerable)value)
            if (key is not null) Pin(key);
    }

    public bool HasClone(object value) => _clones.ContainsKey(value);

    /// <summary>Uses an existing copy as the clone of an object and of all that it refers to.</summary>
    public void Add(object value, object copy) => _clones.Add(value, copy);

    /// <summary>Returns the clone of a graph.</summary>
    public object? Clone(object? root)
    {
        if (root is null || _clones.ContainsKey(root)) return CloneOf(root);
        if (!ObjectLayout.Of(root).IsLeaf) PinKeysIn(root);
        var clone = CloneOf(root);
        Drain();
        return clone;
    }

    /// <summary>Makes an object refer to clones. The caller has pinned what must stay.</summary>
    public void ReplaceLinksOf(object owner)
    {
        Relink(owner);
        Drain();
    }

    void PinKeysIn(object root) => _ = new ObjectGraph(root, (value, layout) =>
    {
        if (_clones.ContainsKey(value) || !Enters(value, layout)) return false;
        PinKeysOf(value, layout);
        return true;
    });

    bool Enters(object value, ObjectLayout layout) => layout.CanClone && !keeps(value, layout);

    void Drain()
    {
        while (_unlinked.TryDequeue(out var next)) Relink(next);
    }

    object? CloneOf(object? value)
    {
        if (value is null or string) return value;
        if (_clones.TryGetValue(value, out var clone)) return clone;
        if (_pinned.Contains(value) || !Enters(value, ObjectLayout.Of(value))) return value;
        clone = MemberwiseClone(value);
        if (value is ValueType)
        {
            // A struct is copied into its owner, so it must be complete first.
            Relink(clone);
            return clone;
        }

        _clones[value] = clone;
        _unlinked.Enqueue(clone);
        return clone;
    }

    void Relink(object owner)
    {
        var layout = ObjectLayout.Of(owner);
        foreach (var link in layout.Links)
        {
            var value = link.GetValue(owner);
            var clone = CloneOf(value);
            if (clone != value) link.SetValue(owner, clone);
        }

        if (!layout.HasLinkedItems || owner is not Array { Rank: 1 } items) return;
        for (var i = 0; i < items.Length; i++) items.SetValue(CloneOf(items.GetValue(i)), i);
    }
}
