using System.Buffers.Binary;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Keys;
using Google.Protobuf;

namespace ActorCluster.TableStore;

/// <summary>
/// The key layout of a partition's table rows, whose first byte identifies their kind. This is part of the storage format and must never change.
/// </summary>
static class RowSpaces
{
    public const byte Definitions = TableRowIds.Definitions;
    public const byte Items = 2;
    public const byte Indexes = 3;
    public const byte Chores = 4;
    public const byte Counts = 5;
    public const byte Streams = 6;
    public const byte Histories = 7;
    public const byte Catalog = TableRowIds.Catalog;
    public const byte Locks = TransactionRows.Locks;
    public const byte Prepared = 21;
    public const byte Decisions = 22;
    public const byte Tokens = 23;
    public const byte Unfinished = TransactionRows.Committed;
    public const byte CoordinatorClock = 25;
    public const byte Removals = 26;
    public const byte HistoryTime = 27;

    /// <summary>This is the last space: a split appends the upper half's rows of it to all others.</summary>
    public const byte Lineages = 254;

    public static byte[] Definition(ulong table) => new KeyWriter().Add(Definitions).Add(table).ToArray();

    public static byte[] AllDefinitions => [Definitions];

    public static byte[] Item(ulong table, ReadOnlySpan<byte> place) => new KeyWriter().Add(Items).Add(table).AddRaw(place).ToArray();

    public static byte[] Index(ulong table, uint index, ReadOnlySpan<byte> place) =>
        new KeyWriter().Add(Indexes).Add(table).Add(index).AddRaw(place).ToArray();

    public static byte[] Chore(ulong table, uint index) => new KeyWriter().Add(Chores).Add(table).Add(index).ToArray();

    public static byte[] AllChores => [Chores];

    /// <summary>Returns the table and index of a maintenance task's row.</summary>
    public static (ulong Table, uint Index) ChoreOf(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadUInt64BigEndian(key[1..]), BinaryPrimitives.ReadUInt32BigEndian(key[9..]));

    public static byte[] AllCounts => [Counts];

    public static byte[] CountsOf(ulong table) => new KeyWriter().Add(Counts).Add(table).ToArray();

    public static byte[] Record(ulong table, ulong stream, ulong position) =>
        new KeyWriter().Add(Streams).Add(table).Add(stream).Add(position).ToArray();

    public static ulong PositionOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64BigEndian(record[17..]);

    /// <summary>Returns the key prefix of stream records: those of one stream, of one table, or of all tables.</summary>
    public static byte[] RecordsOf(ulong table, ulong stream) => new KeyWriter().Add(Streams).Add(table).Add(stream).ToArray();

    /// <inheritdoc cref="RecordsOf(ulong, ulong)"/>
    public static byte[] RecordsOf(ulong table) => new KeyWriter().Add(Streams).Add(table).ToArray();

    /// <inheritdoc cref="RecordsOf(ulong, ulong)"/>
    public static byte[] AllRecords => [Streams];

    /// <summary>Returns the key of the row that lists the shards of a stream.</summary>
    public static byte[] LineageOf(ulong table, ulong stream) => new KeyWriter().Add(Lineages).Add(table).Add(stream).ToArray();

    public static byte[] AllLineages => [Lineages];

    public static (ulong Table, ulong Stream) StreamOf(ReadOnlySpan<byte> lineage) =>
        (TableOf(lineage), BinaryPrimitives.ReadUInt64BigEndian(lineage[9..]));

    /// <summary>The table that a record belongs to.</summary>
    public static ulong TableOf(ReadOnlySpan<byte> record) => BinaryPrimitives.ReadUInt64BigEndian(record[1..]);

    /// <summary>Returns the key of an item's state before a change. These rows are ordered by time and belong to the item's partition.</summary>
    public static byte[] Past(ulong table, ulong sinceMs, ulong timeMs, ReadOnlySpan<byte> place, ulong position) =>
        new KeyWriter().Add(Histories).Add(table).Add(sinceMs).Add(timeMs).AddRaw(place[..TableKeys.HashBytes]).Add(position).ToArray();

    /// <summary>Returns the key at which a history's rows start for a given time.</summary>
    public static byte[] PastFrom(ulong table, ulong sinceMs, ulong timeMs) =>
        new KeyWriter().Add(Histories).Add(table).Add(sinceMs).Add(timeMs).ToArray();

    /// <summary>Returns the key prefix of history rows: those of one history, of one table, or of all tables.</summary>
    public static byte[] PastOf(ulong table, ulong sinceMs) => new KeyWriter().Add(Histories).Add(table).Add(sinceMs).ToArray();

    /// <inheritdoc cref="PastOf(ulong, ulong)"/>
    public static byte[] PastOf(ulong table) => new KeyWriter().Add(Histories).Add(table).ToArray();

    /// <inheritdoc cref="PastOf(ulong, ulong)"/>
    public static byte[] AllPast => [Histories];

    /// <summary>Returns the start time of a row's history, and the time of its change.</summary>
    public static (ulong SinceMs, ulong TimeMs) TimesOf(ReadOnlySpan<byte> past) =>
        (BinaryPrimitives.ReadUInt64BigEndian(past[9..]), BinaryPrimitives.ReadUInt64BigEndian(past[17..]));

    /// <summary>Returns the key prefixes of the rows that are deleted with a table.</summary>
    public static IEnumerable<byte[]> Of(ulong table) =>
    [
        Item(table, []), new KeyWriter().Add(Indexes).Add(table).ToArray(), RecordsOf(table), PastOf(table), CountsOf(table), Lock(table, []),
        new KeyWriter().Add(Lineages).Add(table).ToArray(),
    ];

    /// <summary>Returns the key of an item's lock, which holds the transaction's prepared write.</summary>
    public static byte[] Lock(ulong table, ReadOnlySpan<byte> place) => new KeyWriter().Add(Locks).Add(table).AddRaw(place).ToArray();

    /// <summary>Returns the table and item row key of a lock.</summary>
    public static (ulong Table, byte[] Place) LockedBy(ReadOnlySpan<byte> key) =>
        (BinaryPrimitives.ReadUInt64BigEndian(key[1..]), key[9..].ToArray());

    /// <summary>Returns the key of the row that lists a transaction's locks in this partition.</summary>
    public static byte[] PreparedBy(TransactionId transaction) => Of(Prepared, transaction);

    public static byte[] AllPrepared => [Prepared];

    /// <summary>Returns the key of a transaction's decision. These rows are ordered by transaction deadline.</summary>
    public static byte[] Decision(TransactionId transaction) => Of(Decisions, transaction);

    public static byte[] AllDecisions => [Decisions];

    /// <summary>Returns the key that follows the decisions of all transactions whose deadline has passed.</summary>
    public static byte[] DecisionsAfter(ulong nowMs) => new KeyWriter().Add(Decisions).Add(nowMs + 1).ToArray();

    /// <summary>Returns the key of the row that lists the participants that may not have learned of a commit yet.</summary>
    public static byte[] UnfinishedOf(TransactionId transaction) => Of(Unfinished, transaction);

    public static byte[] AllUnfinished => [Unfinished];

    public static byte[] Token(string token) => new KeyWriter().Add(Tokens).AddRaw(System.Text.Encoding.UTF8.GetBytes(token)).ToArray();

    public static byte[] HomeClock => [CoordinatorClock];

    public static byte[] HistoryClock => [HistoryTime];

    /// <summary>Returns the key of the row that records the last removal among items whose hashes have the same last byte.</summary>
    public static byte[] Removal(ReadOnlySpan<byte> place) => [Removals, place[TableKeys.HashBytes - 1]];

    /// <summary>Returns the transaction ID in a row's key.</summary>
    public static TransactionId TransactionOf(ReadOnlySpan<byte> key) => TransactionRows.TransactionOf(key);

    static byte[] Of(byte space, TransactionId transaction)
    {
        var key = new byte[1 + (3 * sizeof(ulong))];
        key[0] = space;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), transaction.UntilMs);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(9), transaction.Home);
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(17), transaction.Number);
        return key;
    }

    public static byte[] Entry(string name) => new KeyWriter().Add(Catalog).AddRaw(System.Text.Encoding.UTF8.GetBytes(name)).ToArray();

    /// <summary>Returns whether a row holds a stream's record or its shards.</summary>
    public static bool IsOfStream(ReadOnlySpan<byte> key) => key is [Streams or Lineages, ..];

    public static bool IsCounts(ReadOnlySpan<byte> key) => key is [Counts, ..];

    public static bool IsDefinition(ReadOnlySpan<byte> key) => key is [Definitions, ..];

    public static bool IsItem(ReadOnlySpan<byte> key) => key is [Items, ..];

    public static bool IsEntry(ReadOnlySpan<byte> key) => key is [Catalog, ..];

    /// <summary>Returns the hash that assigns a row to a partition, or null if a split copies the row to both halves.</summary>
    public static ulong? HashOf(in Row row)
    {
        switch (row.Key[0])
        {
            case Items:
            case Locks:
                return BinaryPrimitives.ReadUInt64BigEndian(row.Key.AsSpan(StartOf(0)));
            case Indexes: // the key ends with the item's row key, whose length is the value
                var length = (int)BinaryPrimitives.ReadUInt32BigEndian(row.Value.Span);
                return BinaryPrimitives.ReadUInt64BigEndian(row.Key.AsSpan(row.Key.Length - length));
            case Histories:
                return BinaryPrimitives.ReadUInt64BigEndian(row.Key.AsSpan(25));
            case Catalog:
                return StableHash.Of(TableKeys.CatalogRoute(System.Text.Encoding.UTF8.GetString(row.Key.AsSpan(1))));
            default:
                return null;
        }
    }

    /// <summary>Returns the length of the key prefix shared by all rows of a table or an index.</summary>
    public static int StartOf(uint index) => index == 0 ? 9 : 13;
}

/// <summary>A stored item: the version followed by the serialized item, which can be forwarded without parsing.</summary>
readonly record struct StoredItem(ulong Version, ByteString Bytes)
{
    public Item Item => Protocol.Tables.Item.Parser.ParseFrom(Bytes.Span);

    public static StoredItem Of(ByteString row) =>
        new(BinaryPrimitives.ReadUInt64BigEndian(row.Span), UnsafeByteOperations.UnsafeWrap(row.Memory[8..]));

    public ByteString ToRow()
    {
        var row = new byte[8 + Bytes.Length];
        BinaryPrimitives.WriteUInt64BigEndian(row, Version);
        Bytes.Span.CopyTo(row.AsSpan(8));
        return UnsafeByteOperations.UnsafeWrap(row);
    }
}
