using System.Buffers;
using System.Text;

namespace ActorCluster.Protocol;

/// <summary>
/// The hash that assigns keys and identities to partitions. It is the same on every node and in every process, and it must never change; golden tests
/// check this. It is FNV-1a over the UTF-8 bytes, finalized with the 64-bit mixer of MurmurHash3 (fmix64), because for short keys FNV alone poorly
/// mixes the high bits, which select the partition.
/// </summary>
public static class StableHash
{
    const ulong OffsetBasis = 14695981039346656037;
    const ulong Prime = 1099511628211;
    const int StackBytes = 256;

    /// <summary>Returns the hash of a string's UTF-8 bytes.</summary>
    public static ulong Of(string text)
    {
        var maxBytes = Encoding.UTF8.GetMaxByteCount(text.Length);
        if (maxBytes <= StackBytes)
        {
            Span<byte> small = stackalloc byte[StackBytes];
            return Of(small[..Encoding.UTF8.GetBytes(text, small)]);
        }

        var rented = ArrayPool<byte>.Shared.Rent(maxBytes);
        try
        {
            return Of(rented.AsSpan(0, Encoding.UTF8.GetBytes(text, rented)));
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(rented);
        }
    }

    /// <summary>Returns the hash of a sequence of bytes.</summary>
    public static ulong Of(ReadOnlySpan<byte> bytes)
    {
        return Finish(Add(Begin, bytes));
    }

    /// <summary>Hashes incrementally: start with <c>Begin</c>, call <c>Add</c> for each part, and then call <c>Finish</c>.</summary>
    public static ulong Begin => OffsetBasis;

    /// <inheritdoc cref="Begin"/>
    public static ulong Add(ulong hash, ReadOnlySpan<byte> part)
    {
        foreach (var b in part) hash = (hash ^ b) * Prime;
        return hash;
    }

    /// <inheritdoc cref="Begin"/>
    public static ulong Finish(ulong hash) => Mix(hash);

    static ulong Mix(ulong x)
    {
        x ^= x >> 33;
        x *= 0xff51afd7ed558ccd;
        x ^= x >> 33;
        x *= 0xc4ceb9fe1a85ec53;
        return x ^ (x >> 33);
    }
}
