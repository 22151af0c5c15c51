using System.Buffers.Binary;
using System.Numerics;

namespace ActorCluster.Keyspace;

/// <summary>
/// A stable 64-bit hash of a request's content, which distinguishes a retry from a different request with the same session and sequence number. It
/// guards against client mistakes, not attackers. It processes eight bytes per step (multiply and rotate, in the style of MurmurHash3) and includes
/// each part's length.
/// </summary>
struct RequestHash
{
    ulong _state;

    public RequestHash(byte operation) => _state = operation;

    public void Add(string text)
    {
        var state = Mix(_state, (ulong)text.Length);
        foreach (var c in text) state = Mix(state, c);
        _state = state;
    }

    public void Add(ReadOnlySpan<byte> bytes)
    {
        Step((ulong)bytes.Length);
        while (bytes.Length >= 8)
        {
            Step(BinaryPrimitives.ReadUInt64LittleEndian(bytes));
            bytes = bytes[8..];
        }

        if (bytes.IsEmpty) return;
        Span<byte> last = stackalloc byte[8];
        last.Clear();
        bytes.CopyTo(last);
        Step(BinaryPrimitives.ReadUInt64LittleEndian(last));
    }

    /// <summary>Gets the hash. It is never 0, which means that no hash was given.</summary>
    public readonly ulong Value
    {
        get
        {
            var x = _state;
            x ^= x >> 33;
            x *= 0xff51afd7ed558ccd;
            x ^= x >> 33;
            x *= 0xc4ceb9fe1a85ec53;
            x ^= x >> 33;
            return x == 0 ? 1 : x;
        }
    }

    void Step(ulong word) => _state = Mix(_state, word);

    static ulong Mix(ulong state, ulong word)
    {
        word *= 0x87c37b91114253d5;
        word = BitOperations.RotateLeft(word, 31);
        word *= 0x4cf5ad432745937f;
        return (BitOperations.RotateLeft(state ^ word, 27) * 5) + 0x52dce729;
    }
}
