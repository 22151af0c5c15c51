using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;

namespace ActorCluster.TableStore;

/// <summary>Deletes a partition's tables before a restore replaces them. Its clocks stay, because they must never go back.</summary>
static class TableErasure
{
    static readonly byte[] Kept = [RowSpaces.CoordinatorClock, RowSpaces.Removals, RowSpaces.HistoryTime];

    /// <summary>Returns the IDs of the tables that have a definition or a catalog entry.</summary>
    public static IEnumerable<ulong> TablesIn(IRowReader rows) =>
        Descriptions(rows).Select(row => TableRowIds.TableOf(row.Key, row.Value)).OfType<ulong>();

    /// <returns>Whether more may remain.</returns>
    public static bool Apply(IRowStore rows, IEnumerable<ulong> dropped, int atMost)
    {
        // The descriptions go last, so that a resumed restore finds the same tables.
        var data = rows.ReadToDelete([], null).Select(row => row.Key).Where(IsData).Take(atMost).ToArray();
        foreach (var key in data) rows.Remove(key);
        if (data.Length == atMost) return true;
        foreach (var row in Descriptions(rows).ToArray()) rows.Remove(row.Key);
        var tables = new DefinedTables(rows);
        foreach (var table in dropped) tables.Drop(table);
        return false;
    }

    static bool IsData(byte[] key) => key[0] is not (RowSpaces.Definitions or RowSpaces.Catalog) && !Kept.Contains(key[0]);

    static IEnumerable<Row> Descriptions(IRowReader rows) =>
        rows.Read([RowSpaces.Definitions], [RowSpaces.Definitions + 1]).Concat(rows.Read([RowSpaces.Catalog], [RowSpaces.Catalog + 1]));
}
