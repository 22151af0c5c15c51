using System.Buffers.Binary;
using ActorCluster.Calls.Transfer;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Encodes the row keys of durable collections. This encoding is part of the storage format and must never change. A stored key is the grain's prefix
/// followed by a relative key, and turns and log entries use only relative keys. Within a grain, the descriptions of the collections come first, then
/// their items, and the header last. A restore therefore makes the collections of a grain visible only after all their rows have arrived.
/// </summary>
static class CollectionKeys
{
    /// <summary>The first bytes of stored keys. They continue the list in <see cref="GrainRows"/>.</summary>
    public const byte Rows = 9, Garbage = 10;

    /// <summary>The first bytes of relative keys.</summary>
    const byte Infos = CollectionShapes.InfoKey, Items = CollectionShapes.ItemKey, Headers = 3;

    /// <summary>A grain's prefix is the first byte, the length of the grain's key, and that key.</summary>
    const int FixedBytes = 3;

    /// <summary>Gets the relative key of a grain's header.</summary>
    public static ByteString Header { get; } = ByteString.CopyFrom(Headers);

    /// <summary>Gets the key range of the collections of all grains.</summary>
    public static (byte[] From, byte[] To) All { get; } = ([Rows], [Rows + 1]);

    /// <summary>Gets the key range of the markers of dropped prefixes.</summary>
    public static (byte[] From, byte[] To) AllGarbage { get; } = ([Garbage], [Garbage + 1]);

    /// <summary>Returns the prefix of a grain's rows.</summary>
    /// <param name="grain">The grain's key, <c>{kind}/{identity}</c>.</param>
    public static byte[] PrefixOf(string grain)
    {
        var length = OrderedText.LengthOf(grain);
        var prefix = new byte[FixedBytes + length];
        prefix[0] = Rows;
        BinaryPrimitives.WriteUInt16BigEndian(prefix.AsSpan(1), checked((ushort)length));
        OrderedText.Write(grain, prefix.AsSpan(FixedBytes));
        return prefix;
    }

    /// <summary>Returns the grain's prefix with which a stored key begins.</summary>
    public static byte[] PrefixIn(byte[] key) => key[..(FixedBytes + BinaryPrimitives.ReadUInt16BigEndian(key.AsSpan(1)))];

    /// <summary>Returns the key of the grain that has a prefix.</summary>
    public static string GrainOf(byte[] prefix) => OrderedText.Read(prefix.AsSpan(FixedBytes));

    public static byte[] Stored(byte[] prefix, ByteString relative) => [.. prefix, .. relative.Span];

    public static ByteString Relative(byte[] prefix, byte[] stored) => UnsafeByteOperations.UnsafeWrap(stored.AsMemory(prefix.Length));

    /// <summary>Returns the relative key of a collection's description.</summary>
    public static ByteString InfoOf(string name)
    {
        var key = new byte[1 + OrderedText.LengthOf(name)];
        key[0] = Infos;
        OrderedText.Write(name, key.AsSpan(1));
        return UnsafeByteOperations.UnsafeWrap(key);
    }

    public static bool IsInfo(ByteString relative) => relative.Length > 0 && relative[0] == Infos;

    /// <summary>Returns whether the key of a description holds a name as <see cref="InfoOf"/> writes it.</summary>
    public static bool IsValidInfo(ByteString relative) => OrderedText.IsValid(relative.Span[1..]);

    /// <summary>Returns whether a relative key is a result of <see cref="ItemsOf"/>.</summary>
    public static bool IsItemsPrefix(ReadOnlySpan<byte> relative) => CollectionShapes.ItemsPrefixLength(relative) == relative.Length;

    /// <summary>Returns whether a relative key begins with a result of <see cref="ItemsOf"/>.</summary>
    public static bool IsItem(ReadOnlySpan<byte> relative) => CollectionShapes.ItemsPrefixLength(relative) > 0;

    /// <summary>Returns the range of the stored keys that describe a grain's collections.</summary>
    public static (byte[] From, byte[] To) InfosOf(byte[] prefix) => ([.. prefix, Infos], [.. prefix, Infos + 1]);

    /// <summary>
    /// Returns the relative prefix of a new collection's items. No two activations of a grain have the same epoch, so a prefix is never used again,
    /// even after the grain was deleted. No prefix begins with another one.
    /// </summary>
    public static ByteString ItemsOf(Epoch epoch, ulong number)
    {
        List<byte> prefix = [Items];
        foreach (var part in (ReadOnlySpan<ulong>)[epoch.Generation, epoch.Term, epoch.Activation, number])
        {
            var rest = part;
            for (; rest >= 0x80; rest >>= 7) prefix.Add((byte)(0x80 | (rest & 0x7f)));
            prefix.Add((byte)rest);
        }

        return ByteString.CopyFrom([.. prefix]);
    }

    /// <summary>Returns the key of the marker that declares all stored keys with a prefix to be garbage.</summary>
    public static byte[] MarkerOf(byte[] prefix) => [Garbage, .. prefix];

    public static byte[] PrefixOfMarker(byte[] marker) => marker[1..];

    /// <summary>Returns the lowest key above all keys that begin with a prefix.</summary>
    public static byte[] EndOf(ReadOnlySpan<byte> prefix)
    {
        var end = prefix.TrimEnd(byte.MaxValue).ToArray();
        end[^1]++;
        return end;
    }
}
