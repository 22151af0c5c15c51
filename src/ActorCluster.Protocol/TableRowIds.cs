using System.Buffers.Binary;
using ActorCluster.Protocol.Tables;
using Google.Protobuf;

namespace ActorCluster.Protocol;

/// <summary>Finds the rows of a table partition that say which tables exist, by the first byte of their keys.</summary>
static class TableRowIds
{
    public const byte Definitions = 1;
    public const byte Catalog = 9;

    /// <summary>Returns the table that a definition or a catalog entry describes, or null for any other row.</summary>
    public static ulong? TableOf(ReadOnlySpan<byte> key, ByteString value) => key switch
    {
        [Definitions, .. var id] => BinaryPrimitives.ReadUInt64BigEndian(id),

        // The entry follows the row's version.
        [Catalog, ..] => CatalogEntry.Parser.ParseFrom(value.Span[sizeof(ulong)..]).Definition?.Id,
        _ => null,
    };
}
