using System.Buffers.Binary;
using ActorCluster.Grains.Model;
using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol.Grains;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Encodes the rows of a partition's indexes. Each index has a row for its definition, an entry for each grain that has a value, and a pending row
/// for each grain that the build has passed and that lacks one. The encoding is part of the storage format and must never change.
/// </summary>
static class IndexRows
{
    /// <summary>The size of what precedes the position in an entry's key, and the identity in a pending row's key.</summary>
    public const int PrefixBytes = 1 + sizeof(ulong);

    /// <summary>The first bytes of the keys. They continue the list in <see cref="GrainRows"/>.</summary>
    const byte Definitions = 11, Entries = 12, Pending = 13;

    /// <summary>The row value of an entry is the length of the indexed value. Entries share these objects.</summary>
    static readonly ByteString?[] Lengths = new ByteString?[IndexLimits.ValueBytes + 1];

    /// <summary>Gets the key range of all entries and pending rows, which follow from the grains and the definitions.</summary>
    public static (byte[] From, byte[] To) AllDerived { get; } = ([Entries], [Pending + 1]);

    public static byte[] DefinitionKey(ulong index) => KeyOf(Definitions, index, [], "");

    public static byte[] EntryKey(ulong index, ReadOnlySpan<byte> value, string identity = "") => KeyOf(Entries, index, value, identity);

    public static byte[] PendingKey(ulong index, string identity) => KeyOf(Pending, index, [], identity);

    /// <summary>Returns the key range of an index's pending rows.</summary>
    public static (byte[] From, byte[] To) AllPending(ulong index) => (PendingKey(index, ""), KeyOf(Pending, index, [byte.MaxValue], ""));

    /// <summary>Returns the row that a grain with a value, or without one, has in an index. It has none if the build has yet to reach it.</summary>
    public static Row? RowOf(StoredGrainIndex index, string identity, ReadOnlySpan<byte> value)
    {
        var (id, length) = (index.Definition.Id, value.Length);
        if (length > 0) return new Row(EntryKey(id, value, identity), Lengths[length] ??= GrainRows.ValueOf((ulong)length));
        return HasPassed(index, identity) ? new Row(PendingKey(id, identity), ByteString.Empty) : null;
    }

    public static IndexEntry EntryOf(Row row) =>
        new(row.Key[PrefixBytes..], OrderedText.Read(row.Key.AsSpan(PrefixBytes + (int)GrainRows.NumberOf(row.Value))));

    /// <summary>Reads the indexes of all kinds, ordered by id.</summary>
    public static IEnumerable<StoredGrainIndex> ReadIndexes(IRowReader rows) =>
        rows.Read([Definitions], [Definitions + 1]).Select(row => StoredGrainIndex.Parser.ParseFrom(row.Value));

    /// <summary>Reads an index. One that is missing or is being dropped is described as a build that has yet to begin.</summary>
    public static StoredGrainIndex ReadIndex(IRowReader rows, GrainIndexDefinition index) =>
        rows.TryGet(DefinitionKey(index.Id), out var row) && StoredGrainIndex.Parser.ParseFrom(row) is { Phase: not GrainIndexPhase.Dropping } stored
            ? stored
            : new StoredGrainIndex { Definition = index };

    /// <summary>Reads the identities of an index's pending grains in order.</summary>
    public static IEnumerable<string> ReadPending(IRowReader rows, ulong index, string from = "") =>
        rows.Read(PendingKey(index, from), KeyOf(Pending, index, [byte.MaxValue], "")).Select(row => OrderedText.Read(row.Key.AsSpan(PrefixBytes)));

    /// <summary>Reads the grains of a kind from one identity up to, but not including, another.</summary>
    public static IEnumerable<(string Identity, StoredGrain Grain)> ReadGrains(IRowReader rows, string kind, string from, string? to = null)
    {
        var prefix = GrainKey(kind, "");
        return rows.Read(GrainKey(kind, from), to is null ? [.. prefix, byte.MaxValue] : GrainKey(kind, to))
            .Select(row => (OrderedText.Read(row.Key.AsSpan(prefix.Length)), GrainRows.GrainOf(row.Value)));
    }

    public static StoredGrain ReadGrain(IRowReader rows, string kind, string identity) =>
        rows.TryGet(GrainKey(kind, identity), out var row) ? GrainRows.GrainOf(row) : StoredGrain.New;

    public static byte[] GrainKey(string kind, string identity) => GrainRows.Of(GrainStatePart.KeyOf(kind, identity));

    static bool HasPassed(StoredGrainIndex index, string identity) =>
        index.Phase == GrainIndexPhase.Ready || (index.Phase == GrainIndexPhase.Building && string.CompareOrdinal(identity, index.Cursor) < 0);

    static byte[] KeyOf(byte type, ulong index, ReadOnlySpan<byte> value, string identity)
    {
        var key = new byte[PrefixBytes + value.Length + OrderedText.LengthOf(identity)];
        key[0] = type;
        BinaryPrimitives.WriteUInt64BigEndian(key.AsSpan(1), index);
        value.CopyTo(key.AsSpan(PrefixBytes));
        OrderedText.Write(identity, key.AsSpan(PrefixBytes + value.Length));
        return key;
    }
}
