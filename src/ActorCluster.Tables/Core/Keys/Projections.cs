using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;

namespace ActorCluster.Tables.Keys;

/// <summary>Computes the attributes that are projected into an index.</summary>
static class Projections
{
    /// <summary>
    /// Returns the attributes projected into an index, including keys, or an empty list for all. Used for <see cref="ReadRange.Visible"/>.
    /// </summary>
    public static IReadOnlyList<string> VisibleIn(TableDefinition table, TableIndex index) => index.Projection switch
    {
        IndexProjection.All => [],
        IndexProjection.Keys => [.. TableKeys.NamesOf(table, index)],
        _ => [.. TableKeys.NamesOf(table, index).Union(index.Included, StringComparer.Ordinal)],
    };

    /// <summary>Returns the size of an item in an index, as DynamoDB counts it.</summary>
    /// <param name="table">The table.</param>
    /// <param name="index">The index.</param>
    /// <param name="item">The item.</param>
    /// <param name="size">The size of the whole item.</param>
    public static int SizeIn(TableDefinition table, TableIndex index, Item item, int size) =>
        index.Projection == IndexProjection.All ? size : AttributeValues.SizeOf(item.Only(VisibleIn(table, index)));
}
