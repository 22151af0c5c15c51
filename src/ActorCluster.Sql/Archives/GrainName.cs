using System.Buffers.Binary;
using ActorCluster.Grains;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Sql.Archives;

/// <summary>The kind and the identity of a grain.</summary>
readonly record struct GrainName(string Kind, string Identity)
{
    /// <summary>A key begins with its section and the first byte of its row.</summary>
    const int PrefixBytes = 2;

    /// <summary>Returns the grain of a record of grains or of collections.</summary>
    /// <param name="record">The record.</param>
    /// <param name="relativeKey">The key of a collection's row within the grain.</param>
    public static GrainName Of(ArchiveRecord record, out ReadOnlyMemory<byte> relativeKey)
    {
        var name = record.Key.AsMemory(PrefixBytes);
        relativeKey = default;
        if (record.Section == ArchiveSection.Collections)
        {
            var length = BinaryPrimitives.ReadUInt16BigEndian(name.Span);
            relativeKey = name[(sizeof(ushort) + length)..];
            name = name.Slice(sizeof(ushort), length);
        }

        var slash = name.Span.IndexOf((byte)'/');
        return new(OrderedText.Read(name.Span[..slash]), OrderedText.Read(name.Span[(slash + 1)..]));
    }
}
