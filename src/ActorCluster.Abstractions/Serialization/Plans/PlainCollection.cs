namespace ActorCluster.Serialization;

/// <summary>The class and the comparer that a collection has when its JSON has no notes.</summary>
/// <param name="Kind">The class.</param>
/// <param name="Comparer">The comparer, or null for the default one.</param>
/// <param name="Names">The comparers of that class.</param>
sealed record PlainCollection(CollectionKind Kind, object? Comparer, ComparerNames Names)
{
    /// <summary>Gets whether the class holds only its elements, in an order that is the same in every process and culture.</summary>
    public bool IsExact
    {
        get
        {
            var isStandard = Kind.Type.IsArray || Kind.Type.Namespace is "System.Collections.Generic" or "System.Collections.Immutable";
            if (!isStandard || Kind.Elements is not null || Kind.Has(CollectionTraits.UnstableOrder)) return false;
            if (Comparer is not null) return Comparer == StringComparer.Ordinal || Comparer == StringComparer.OrdinalIgnoreCase;
            return !Kind.Has(CollectionTraits.Sorted) || Kind.Type.GenericTypeArguments[0] != typeof(string);
        }
    }

    public bool Describes(object value) =>
        value.GetType() == Kind.Type && (Kind.ComparerOf is null || Names.Normalize(Kind.ComparerOf(value)) == Comparer);
}
