using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;

namespace ActorCluster.Tables.Typed;

/// <summary>Adds the indexes and expiry attribute of a shape to a table that lacks them.</summary>
static class SchemaUpgrade
{
    /// <returns>Whether the table lacks anything.</returns>
    /// <exception cref="InvalidOperationException">The table has different keys.</exception>
    public static bool Lacks(CatalogEntry entry, CatalogEntry wanted) => Add(entry.Clone(), wanted);

    /// <param name="entry">The table, which is modified in place.</param>
    /// <param name="wanted">The shape.</param>
    /// <returns>Whether anything was added.</returns>
    /// <exception cref="InvalidOperationException">The table has different keys.</exception>
    public static bool Add(CatalogEntry entry, CatalogEntry wanted)
    {
        var (table, shape) = (entry.Definition, wanted.Definition);
        entry.Settings ??= new TableSettings();
        var before = entry.Settings.LastIndex;
        Same(table.Key, shape.Key, $"table '{entry.Name}'");
        foreach (var index in shape.Indexes)
        {
            if (table.Indexes.FirstOrDefault(i => i.Name == index.Name) is { } there)
            {
                Same(there.Key, index.Key, $"index '{index.Name}' of table '{entry.Name}'");
                continue;
            }

            table.Indexes.Add(new TableIndex(index) { Id = ++entry.Settings.LastIndex });
            if (table.Form == TableForm.Text) TableKeys.RemoveOrders(table.Indexes[^1].Key);
            entry.Settings.Indexes.Add(new IndexSettings { Index = entry.Settings.LastIndex, IsBuilding = true });
        }

        if (shape.Expiry is { } expiry)
        {
            if (table.Expiry is null) table.Expiry = new TableIndex(expiry) { Id = ++entry.Settings.LastIndex };
            else Same(table.Expiry.Key, expiry.Key, $"expiry of table '{entry.Name}'");
        }

        return entry.Settings.LastIndex != before;
    }

    /// <summary>The orders may differ, because only a migration changes them.</summary>
    static void Same(TableKey there, TableKey wanted, string whose)
    {
        if (there.Partition.Count != wanted.Partition.Count || Show(there) != Show(wanted))
            throw new InvalidOperationException($"{whose} has the key {Show(there)}, not {Show(wanted)}; a key cannot be changed after creation");
    }

    static string Show(TableKey key) => $"({string.Join(", ", key.Partition.Concat(key.Sort).Select(k => $"{k.Name}: {k.Type}"))})";
}
