using System.Globalization;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Workflows;

/// <summary>Derives identifiers that every replay and every retry must reproduce. The formula must never change.</summary>
static class StableIds
{
    public static Guid Of(string scope, string name, long number)
    {
        Span<byte> bytes = stackalloc byte[SHA256.HashSizeInBytes];
        SHA256.HashData(Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{scope}\n{name}\n{number}")), bytes);

        // Some services accept only the format of a version 4 UUID (RFC 9562) as an idempotency key.
        bytes[6] = (byte)(0x40 | (bytes[6] & 0x0f));
        bytes[8] = (byte)(0x80 | (bytes[8] & 0x3f));
        return new Guid(bytes[..16], bigEndian: true);
    }
}
