using System.Buffers.Binary;
using System.Globalization;
using System.Security.Cryptography;
using ActorCluster.Protocol;

namespace ActorCluster.Links;

/// <summary>
/// The address of an application node, which has no port. It names the connections that the node has opened. It is the hash of a secret that
/// these connections present, so that no other process can use it.
/// </summary>
static class ApplicationAddress
{
    public const int SecretBytes = 32;

    const string Prefix = "application/";

    public static bool Is(string address) => address.StartsWith(Prefix, StringComparison.Ordinal);

    public static NodeUid UidOf(ReadOnlySpan<byte> secret) => new(BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(secret)) | 1);

    public static NodeUid UidOf(string address) =>
        new(ulong.Parse(address.AsSpan(Prefix.Length), NumberStyles.HexNumber, CultureInfo.InvariantCulture));

    public static string Of(NodeUid uid) => string.Create(CultureInfo.InvariantCulture, $"{Prefix}{uid.Value:x16}");
}
