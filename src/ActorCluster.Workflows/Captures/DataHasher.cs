using System.Collections;
using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>
/// Computes the hash of a whole value. It reads each object once, so it is valid only until the data changes.
/// </summary>
/// <param name="foreign">The objects that are not the workflow's data.</param>
/// <param name="isOfRelease">Whether the hashes are compared with the items that release 0.5.0 has recorded.</param>
sealed class DataHasher(ForeignObjects foreign, bool isOfRelease)
{
    const int MaxDepth = 128;

    readonly Dictionary<object, ulong> _known = new(ReferenceEqualityComparer.Instance);

    /// <summary>Gets the objects that it has read.</summary>
    public IEnumerable<object> Objects => _known.Keys;

    /// <summary>Combines two hashes, such that their order matters.</summary>
    public static ulong Combine(ulong first, ulong second)
    {
        var mixed = ((first * 0x9e3779b97f4a7c15) ^ second) * 0xbf58476d1ce4e5b9;
        return mixed ^ (mixed >> 31);
    }

    /// <summary>Adds the hash of an element to that of its collection.</summary>
    public static ulong Add(ulong collection, ulong element, bool isOrdered) =>
        isOrdered ? Combine(collection, element) : collection + Combine(1, element);

    /// <returns>0 for null, and for an object that is not data.</returns>
    public ulong Of(object? value, int depth = 0)
    {
        if (value is null || depth > MaxDepth) return 0;
        var shape = DataShape.Of(value.GetType());
        if (shape.Kind == DataKind.Value) return StableHash.Of(DataShape.TextOf(value));
        if (shape.Kind == DataKind.Opaque || foreign.IsInjected(value) || foreign.IsService(value)) return 0;
        if (isOfRelease && (foreign.Contains(value) || (shape.Kind == DataKind.Object && ReleasedShapes.WasOpaque(value)))) return 0;

        // An object that contains itself finds the 0.
        if (!_known.TryAdd(value, 0)) return _known[value];
        if (shape.Kind != DataKind.Object) return _known[value] = OfElements((IEnumerable)value, shape.Kind == DataKind.Sequence, depth + 1);
        var fields = isOfRelease ? ReleasedShapes.FieldsOf(value.GetType()) : shape.Fields;
        return _known[value] = fields.Aggregate(1UL, (hash, field) => Combine(hash, Of(field.GetValue(value), depth + 1)));
    }

    ulong OfElements(IEnumerable elements, bool isOrdered, int depth)
    {
        var hash = 1UL;
        try
        {
            foreach (var element in elements) hash = Add(hash, Of(element, depth), isOrdered);
            return hash;
        }
        catch (InvalidOperationException)
        {
            return 0; // A step is changing the collection, or it is a default ImmutableArray.
        }
    }
}
