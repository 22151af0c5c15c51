using System.Diagnostics.CodeAnalysis;
using System.Security.Cryptography;
using ActorCluster.Protocol.Membership;
using Google.Protobuf;

namespace ActorCluster.Membership;

/// <summary>
/// Encodes and decodes probe datagrams. The format is "ACP", the format version, a message authentication code that only the sender and receiver can
/// compute, and a small protobuf message. Anything else is silently rejected.
/// </summary>
static class ProbeDatagrams
{
    /// <summary>The maximum datagram size, which fits any network path without fragmentation. Longer datagrams are rejected.</summary>
    public const int MaxBytes = 1024;

    const int CodeBytes = 16;

    static ReadOnlySpan<byte> Magic => "ACP\u0002"u8;

    static int HeaderBytes => Magic.Length + CodeBytes;

    /// <summary>Encodes a datagram. Returns null if the message is too large to send.</summary>
    /// <param name="message">The message, including its sender and receiver.</param>
    /// <param name="key">The key that the sender and receiver share.</param>
    public static byte[]? Encode(ProbeDatagram message, ReadOnlySpan<byte> key)
    {
        var size = HeaderBytes + message.CalculateSize();
        if (size > MaxBytes) return null;
        var bytes = new byte[size];
        Magic.CopyTo(bytes);
        message.WriteTo(bytes.AsSpan(HeaderBytes));
        CodeOf(bytes, key).CopyTo(bytes.AsSpan(Magic.Length));
        return bytes;
    }

    /// <summary>Decodes a datagram. Returns false if it is not in this format or was not created by the sender that it names.</summary>
    /// <param name="bytes">A datagram from an untrusted source.</param>
    /// <param name="keyOf">Returns the key shared with a uid, or null if no datagrams are accepted from that uid.</param>
    /// <param name="message">The decoded message.</param>
    public static bool TryDecode(ReadOnlySpan<byte> bytes, Func<ulong, byte[]?> keyOf, [NotNullWhen(true)] out ProbeDatagram? message)
    {
        message = null;
        if (bytes.Length > MaxBytes || bytes.Length < HeaderBytes || !bytes.StartsWith(Magic)) return false;
        ProbeDatagram claimed;
        try
        {
            claimed = ProbeDatagram.Parser.ParseFrom(bytes[HeaderBytes..]);
        }
        catch (InvalidProtocolBufferException)
        {
            return false; // The caller counts rejected datagrams.
        }

        if (claimed.BodyCase == ProbeDatagram.BodyOneofCase.None || keyOf(claimed.From) is not { } key) return false;
        if (!CryptographicOperations.FixedTimeEquals(CodeOf(bytes, key), bytes.Slice(Magic.Length, CodeBytes))) return false;
        message = claimed;
        return true;
    }

    static ReadOnlySpan<byte> CodeOf(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> key) =>
        HMACSHA256.HashData(key, bytes[HeaderBytes..]).AsSpan(0, CodeBytes);
}
