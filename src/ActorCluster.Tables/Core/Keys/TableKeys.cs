using System.Security.Cryptography;
using System.Text;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Values;
using Google.Protobuf.Collections;

namespace ActorCluster.Tables.Keys;

/// <summary>
/// Computes where an item is stored: its partition, and its row key ("place") there. Both callers and partitions use it, so callers can specify
/// ranges. A row key consists of the partition key's hash, the partition key and the sort key, so a range of hashes is a range of items. An index row
/// key has the index's key attributes first, then the item's row key.
/// </summary>
static class TableKeys
{
    /// <summary>The length of the hash at the start of an item's row key.</summary>
    public const int HashBytes = 8;

    /// <summary>
    /// The maximum total size of the strings and binaries in a partition key or in a sort key, in bytes ("Quotas in Amazon DynamoDB").
    /// </summary>
    public const int MaxPartitionBytes = TableLimits.PartitionKeyBytes;

    /// <inheritdoc cref="MaxPartitionBytes"/>
    public const int MaxSortBytes = TableLimits.SortKeyBytes;

    /// <summary>Returns the route for a partition key: the keyspace key that selects the partition of its items.</summary>
    public static string RouteOf(TableDefinition table, Item key) => RouteOf(NumberOf(table, key));

    /// <summary>Returns the route for a route number.</summary>
    public static string RouteOf(ulong number) => TransactionRows.RouteOf(number);

    /// <summary>Returns the route number for the items with one partition key.</summary>
    public static ulong NumberOf(TableDefinition table, Item key) =>
        StableHash.Of(Append(new KeyWriter().Add(table.Id), table.Key.Partition, key).Written);

    /// <summary>Returns the route to the partition that holds the catalog entry for a table name.</summary>
    public static string CatalogRoute(string name) => "table " + name;

    /// <summary>Returns a route's keyspace hash, with which the row keys of its items start.</summary>
    public static ulong HashOf(string route) => StableHash.Of(route);

    /// <summary>Returns an item's row key.</summary>
    /// <param name="table">The table.</param>
    /// <param name="key">An item that has at least the key attributes, with the correct types.</param>
    public static byte[] PlaceOf(TableDefinition table, Item key) => Append(StartOf(table, key), table.Key.Sort, key).ToArray();

    /// <summary>Returns the row key prefix of all items with one partition key.</summary>
    public static KeyWriter StartOf(TableDefinition table, Item key) =>
        Append(new KeyWriter().Add(HashOf(RouteOf(table, key))), table.Key.Partition, key);

    /// <summary>Returns an item's key attributes in a spelling that is the same for all equal keys, such as an instant with any offset.</summary>
    public static Item CanonicalKeyOf(TableDefinition table, Item item)
    {
        var key = new Item();
        foreach (var part in table.Key.Partition.Concat(table.Key.Sort))
            if (item.Find(part.Name) is { } value) key.Set(part.Name, value.HasS ? AttributeValues.Text(part.Order.SortTextOf(value.S)) : value);
        return key;
    }

    /// <summary>Returns the keys of a table and of its indexes.</summary>
    public static IEnumerable<TableKey> KeysOf(TableDefinition table) => table.Indexes.Select(index => index.Key).Prepend(table.Key);

    /// <summary>Makes a key compare as in a table of the text form.</summary>
    public static void RemoveOrders(TableKey key)
    {
        foreach (var part in key.Partition.Concat(key.Sort)) part.Order = ValueOrder.Bytes;
    }

    static KeyWriter Append(KeyWriter writer, RepeatedField<KeyAttribute> parts, Item key)
    {
        for (var i = 0; i < parts.Count; i++) writer.Add(key.Find(parts[i].Name)!, parts[i].Order);
        return writer;
    }

    /// <summary>
    /// Returns an item's row key in an index, or null if the item lacks valid index key attributes and so is not indexed. An item that predates the
    /// index may have values that are not valid keys.
    /// </summary>
    public static byte[]? PlaceOf(TableDefinition table, TableIndex index, Item item, ReadOnlySpan<byte> place)
    {
        var writer = new KeyWriter();
        foreach (var part in index.Key.Partition.Concat(index.Key.Sort))
        {
            if (item.Find(part.Name) is not { } value || !Fits(value, part.Type) || IsEmpty(value)) return null;
            writer.Add(value, part.Order);
        }

        if (BytesOf(index.Key.Partition, item) > MaxPartitionBytes || BytesOf(index.Key.Sort, item) > MaxSortBytes) return null;
        return writer.AddRaw(TieOf(table, index, item)).AddRaw(place).ToArray();
    }

    /// <summary>
    /// Returns the tiebreaker for items with equal index keys, matching Amazon DynamoDB's order: a hash of the sort key in a local index, and of the
    /// whole primary key in a global one.
    /// </summary>
    static ReadOnlySpan<byte> TieOf(TableDefinition table, TableIndex index, Item item)
    {
        var key = new KeyWriter().AddRaw("Outliers"u8);
        if (!index.IsLocal) foreach (var part in table.Key.Partition) Add(part);
        foreach (var part in table.Key.Sort) Add(part);
        return MD5.HashData(key.Written).AsSpan(0, HashBytes);

        void Add(KeyAttribute part)
        {
            var value = item.Find(part.Name)!;
            if (value.HasS) key.AddRaw(value.S);
            else if (value.HasB) key.AddRaw(value.B.Span);
            else key.Add(value);
        }
    }

    /// <summary>Returns whether an item has all of a table's key attributes, with the correct types.</summary>
    public static bool Has(TableDefinition table, Item item) => Has(table.Key.Partition, item) && Has(table.Key.Sort, item);

    static bool Has(RepeatedField<KeyAttribute> parts, Item item)
    {
        for (var i = 0; i < parts.Count; i++)
            if (item.Find(parts[i].Name) is not { } value || !Fits(value, parts[i].Type)) return false;
        return true;
    }

    /// <summary>Returns the total size of a key's strings and binaries, in bytes. Missing attributes count as 0.</summary>
    public static int BytesOf(IEnumerable<KeyAttribute> parts, Item item)
    {
        var bytes = 0;
        foreach (var part in parts)
        {
            if (item.Find(part.Name) is not { } value) continue;
            bytes += value.HasS ? Encoding.UTF8.GetByteCount(value.S) : value.HasB ? value.B.Length : 0;
        }

        return bytes;
    }

    /// <summary>Returns whether a value has a key attribute's type.</summary>
    public static bool Fits(AttributeValue value, KeyType type) => value.KindCase switch
    {
        AttributeValue.KindOneofCase.S => type == KeyType.String,
        AttributeValue.KindOneofCase.N => type == KeyType.Number,
        AttributeValue.KindOneofCase.B => type == KeyType.Binary,
        _ => false,
    };

    /// <summary>Returns whether a value is an empty string or binary, which is not allowed in a key.</summary>
    public static bool IsEmpty(AttributeValue value) =>
        value is { KindCase: AttributeValue.KindOneofCase.S, S.Length: 0 } or { KindCase: AttributeValue.KindOneofCase.B, B.Length: 0 };

    /// <summary>The names of all key attributes of a table, and of one of its indexes.</summary>
    public static IEnumerable<string> NamesOf(TableDefinition table, TableIndex? index = null)
    {
        var parts = table.Key.Partition.Concat(table.Key.Sort);
        if (index is not null) parts = index.Key.Partition.Concat(index.Key.Sort).Concat(parts);
        return parts.Select(p => p.Name).Distinct(StringComparer.Ordinal);
    }
}
