using System.Buffers.Binary;
using System.Numerics;

namespace ActorCluster.Raft.Storage;

/// <summary>Computes CRC-32C (Castagnoli, RFC 3720 appendix B.4), using the processor's instruction if it has one.</summary>
static class Crc32C
{
    public static uint Of(ReadOnlySpan<byte> bytes) => ~Continue(uint.MaxValue, bytes);

    /// <summary>Updates a running checksum. The running value starts as all ones and is inverted at the end.</summary>
    public static uint Continue(uint running, ReadOnlySpan<byte> bytes)
    {
        while (bytes.Length >= sizeof(ulong))
        {
            running = BitOperations.Crc32C(running, BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[sizeof(ulong)..];
        }
        foreach (var b in bytes) running = BitOperations.Crc32C(running, b);
        return running;
    }
}
