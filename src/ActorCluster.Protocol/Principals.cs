using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Protocol;

/// <summary>A principal identifies the owner of a session or an idempotency key. It is stored, so these rules never change.</summary>
static class Principals
{
    /// <summary>The caller is not identified: the node does not require tokens, or release 0.2.0 has stored the record.</summary>
    public const ulong None = 0;

    /// <summary>The cluster's nodes, with the code that runs on them.</summary>
    public const ulong Node = 1;

    /// <summary>Returns the principal of a caller. It is never <see cref="None"/> or <see cref="Node"/>.</summary>
    /// <param name="identity">The name of the caller's token, or what else identifies the caller when its secret changes.</param>
    public static ulong Of(string identity) => BinaryPrimitives.ReadUInt64BigEndian(SHA256.HashData(Encoding.UTF8.GetBytes(identity))) | 2;
}
