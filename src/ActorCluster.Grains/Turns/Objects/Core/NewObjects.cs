using ActorCluster.Serialization;

namespace ActorCluster.Grains.Turns;

/// <summary>
/// Replaces the objects that a call has added to shared copies with clones. A service or a static field may refer to the originals, and later turns
/// must neither change those nor store their changes.
/// </summary>
static class NewObjects
{
    /// <param name="copies">The copies, which are saved.</param>
    /// <param name="earlier">Their parts before the call, which suspended methods may refer to.</param>
    /// <param name="handedOver">Selects the objects that the call may have passed to a suspended method. Null stands for all.</param>
    public static void Detach(IReadOnlyList<WorkingCopy> copies, IReadOnlySet<object> earlier, Func<IReadOnlySet<object>, List<object>?> handedOver)
    {
        var parts = copies.SelectMany(copy => copy.Parts).ToLookup(earlier.Contains);
        var added = parts[false].ToHashSet(ReferenceEqualityComparer.Instance);
        if (added.Count == 0 || handedOver(added) is not { } pinned) return;

        // These are the earlier parts with their internals, such as the array of a list. They stay, and are changed to refer to the clones.
        var owners = new ObjectGraph(parts[true].ToArray(), (value, layout) => layout.IsData && !added.Contains(value)).Objects;
        owners.RemoveWhere(value => value is ValueType || added.Contains(value) || !ObjectLayout.Of(value).IsData);
        var cloner = new ObjectCloner((value, layout) => owners.Contains(value) || layout.IsStaticInstance(value));
        foreach (var value in pinned) cloner.Pin(value);
        foreach (var value in parts.SelectMany(group => group))
        {
            var layout = ObjectLayout.Of(value);
            cloner.PinKeysOf(value, layout);
            // The event handlers or the caches of a clone would refer to the originals.
            if (layout.HidesData) cloner.Pin(value);
        }

        foreach (var owner in owners) cloner.ReplaceLinksOf(owner);
        foreach (var copy in copies) copy.Replace(cloner.Clone(copy.Value));
    }
}
