using System.Buffers.Binary;
using System.Numerics;
using System.Security.Cryptography;

namespace ActorCluster.Client.Backups;

/// <summary>The bytes with which every chunk of an encrypted file begins, so that any range can be read with a single request.</summary>
static class ChunkHeader
{
    public const int Bytes = 40;

    /// <summary>The format version. It continues the versions of unencrypted backups.</summary>
    public const byte Format = 4;

    const int FormatAt = 3, KeyAt = 4, ChecksumAt = 12, BackupAt = 16, SaltAt = 24;

    /// <summary>Neither JSON nor gzip begins like this.</summary>
    static ReadOnlySpan<byte> Magic => [0x89, (byte)'A', (byte)'C'];

    /// <summary>Returns the header of a new file, which has a random salt.</summary>
    public static byte[] Create(ulong keyId, ulong backupId)
    {
        var header = new byte[Bytes];
        Magic.CopyTo(header);
        header[FormatAt] = Format;
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(KeyAt), keyId);
        BinaryPrimitives.WriteUInt32LittleEndian(header.AsSpan(ChecksumAt), ChecksumOf(header));
        BinaryPrimitives.WriteUInt64LittleEndian(header.AsSpan(BackupAt), backupId);
        RandomNumberGenerator.Fill(header.AsSpan(SaltAt));
        return header;
    }

    /// <summary>Returns whether data begins with a header. The checksum distinguishes a damaged header from an unknown key or format.</summary>
    public static bool IsAtStartOf(ReadOnlySpan<byte> data) =>
        data.Length >= Bytes && data.StartsWith(Magic) && BinaryPrimitives.ReadUInt32LittleEndian(data[ChecksumAt..]) == ChecksumOf(data);

    public static byte FormatOf(ReadOnlySpan<byte> header) => header[FormatAt];

    public static ulong KeyIdOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt64LittleEndian(header[KeyAt..]);

    public static ulong BackupIdOf(ReadOnlySpan<byte> header) => BinaryPrimitives.ReadUInt64LittleEndian(header[BackupAt..]);

    /// <summary>Describes an encrypted file to a reader that has no key. Returns null for any other file.</summary>
    public static string? DescribeMissingKey(string name, ReadOnlySpan<byte> content) => IsAtStartOf(content)
        ? $"{name} is encrypted with the key {KeyIdOf(content):x16}; specify its key file with BackupKey, or with --backup-key in actorctl"
        : null;

    static uint ChecksumOf(ReadOnlySpan<byte> header) =>
        BitOperations.Crc32C(BitOperations.Crc32C(uint.MaxValue, BinaryPrimitives.ReadUInt32LittleEndian(header)), KeyIdOf(header));
}
