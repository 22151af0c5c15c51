using System.Buffers;
using System.Buffers.Binary;
using System.IO.Compression;
using System.Security.Cryptography;
using Google.Protobuf;

namespace ActorCluster.Protocol.Backup;

/// <summary>Encodes the compressed blocks of an archive (docs/internals/backups.md).</summary>
static class ArchiveBlocks
{
    /// <summary>The maximum size of a block. It bounds what a reader allocates.</summary>
    public const int MaxBytes = 512 * 1024 * 1024;

    /// <summary>A record begins with the length of its key, the length of its value or -1, and a flag for a dropped prefix.</summary>
    const int RecordHeaderBytes = 9;

    public static void Append(IBufferWriter<byte> block, in ArchiveRecord record)
    {
        var header = block.GetSpan(RecordHeaderBytes);
        BinaryPrimitives.WriteInt32LittleEndian(header, record.Key.Length);
        BinaryPrimitives.WriteInt32LittleEndian(header[4..], record.Value?.Length ?? -1);
        header[8] = record.DropsPrefix ? (byte)1 : (byte)0;
        block.Advance(RecordHeaderBytes);
        block.Write(record.Key);
        if (record.Value is { } value) block.Write(value.Span);
    }

    /// <exception cref="InvalidDataException">The content does not consist of records.</exception>
    public static List<ArchiveRecord> Parse(ReadOnlyMemory<byte> content)
    {
        var records = new List<ArchiveRecord>();
        while (content.Length >= RecordHeaderBytes)
        {
            var keyBytes = BinaryPrimitives.ReadInt32LittleEndian(content.Span);
            var valueBytes = BinaryPrimitives.ReadInt32LittleEndian(content.Span[4..]);
            var body = content[RecordHeaderBytes..];
            if (keyBytes < 1 || Math.Max(valueBytes, 0) > body.Length - keyBytes) break;
            var value = valueBytes < 0 ? null : UnsafeByteOperations.UnsafeWrap(body.Slice(keyBytes, valueBytes));
            records.Add(new ArchiveRecord(body[..keyBytes].ToArray(), value, DropsPrefix: content.Span[8] != 0));
            content = body[(keyBytes + Math.Max(valueBytes, 0))..];
        }

        return content.IsEmpty ? records : throw new InvalidDataException("a record exceeds its block");
    }

    /// <summary>Returns the length of the content, followed by the compressed content.</summary>
    public static byte[] Compress(ReadOnlySpan<byte> content)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(sizeof(int) + BrotliEncoder.GetMaxCompressedLength(content.Length));
        BinaryPrimitives.WriteInt32LittleEndian(buffer, content.Length);
        if (content.Length > MaxBytes || !BrotliEncoder.TryCompress(content, buffer.AsSpan(sizeof(int)), out var written, quality: 1, window: 18))
            throw new InvalidDataException($"a block of {content.Length} bytes cannot be stored; at most {MaxBytes} are allowed");
        var block = buffer[..(sizeof(int) + written)];
        ArrayPool<byte>.Shared.Return(buffer);
        return block;
    }

    /// <exception cref="InvalidDataException">The block is corrupt.</exception>
    public static byte[] Decompress(ReadOnlySpan<byte> block, ulong checksum)
    {
        Verify(block, checksum);
        if (!BinaryPrimitives.TryReadInt32LittleEndian(block, out var length) || length is < 0 or > MaxBytes)
            throw new InvalidDataException("a block has an invalid length");
        var content = new byte[length];
        return BrotliDecoder.TryDecompress(block[sizeof(int)..], content, out var written) && written == length
            ? content
            : throw new InvalidDataException("a block cannot be decompressed");
    }

    /// <exception cref="InvalidDataException">The block is corrupt.</exception>
    public static void Verify(ReadOnlySpan<byte> block, ulong checksum)
    {
        if (ChecksumOf(block) != checksum) throw new InvalidDataException("a checksum does not match");
    }

    public static ulong ChecksumOf(ReadOnlySpan<byte> block) => BinaryPrimitives.ReadUInt64LittleEndian(SHA256.HashData(block));
}

/// <summary>The length and the checksum of a compressed block.</summary>
readonly record struct BlockHandle(int Length, ulong Checksum)
{
    public const int Bytes = sizeof(int) + sizeof(ulong);

    public static byte[] Encode(ReadOnlySpan<byte> block)
    {
        var handle = new byte[Bytes];
        BinaryPrimitives.WriteInt32LittleEndian(handle, block.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(handle.AsSpan(sizeof(int)), ArchiveBlocks.ChecksumOf(block));
        return handle;
    }

    /// <summary>Reads the handle with which some bytes end.</summary>
    /// <exception cref="InvalidDataException">They do not end with a handle.</exception>
    public static BlockHandle AtEndOf(ReadOnlySpan<byte> bytes) =>
        bytes.Length >= Bytes && BinaryPrimitives.ReadInt32LittleEndian(bytes[^Bytes..]) is > 0 and <= ArchiveBlocks.MaxBytes and var length
            ? new(length, BinaryPrimitives.ReadUInt64LittleEndian(bytes[^sizeof(ulong)..]))
            : throw new InvalidDataException("a block has an invalid length");
}
