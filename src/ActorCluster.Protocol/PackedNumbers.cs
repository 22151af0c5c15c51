using System.Buffers.Binary;
using Google.Protobuf;

namespace ActorCluster.Protocol;

/// <summary>Reads and writes a list of 64-bit numbers in a <c>bytes</c> field, which costs less to pass on than a repeated field.</summary>
static class PackedNumbers
{
    public static int Count(ByteString packed) => packed.Length / sizeof(ulong);

    public static ByteString Append(ByteString packed, ulong number)
    {
        var bytes = new byte[packed.Length + sizeof(ulong)];
        packed.Span.CopyTo(bytes);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(packed.Length), number);
        return UnsafeByteOperations.UnsafeWrap(bytes);
    }

    public static ulong[] Unpack(ByteString packed)
    {
        var numbers = packed.IsEmpty ? [] : new ulong[Count(packed)];
        for (var i = 0; i < numbers.Length; i++) numbers[i] = BinaryPrimitives.ReadUInt64LittleEndian(packed.Span[(i * sizeof(ulong))..]);
        return numbers;
    }
}
