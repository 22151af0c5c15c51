using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Encrypts and decrypts the chunks of one file in place (docs/internals/backups.md#encryption). Invariant: the file's key depends on its name and
/// its random salt, and the nonce is the chunk's number. No nonce is therefore used twice, and a chunk is valid only where it was written.
/// </summary>
sealed class FileCipher : IDisposable
{
    /// <summary>The last chunk is padded to this size too, because a reader of a range does not know where the file ends.</summary>
    public const int ChunkBytes = 4096;

    public const int PayloadBytes = ChunkBytes - PayloadAt - TagBytes;

    /// <summary>The number of chunks that a stream buffers.</summary>
    public const int BufferedChunks = 16;

    const int PayloadAt = ChunkHeader.Bytes + sizeof(ushort), TagBytes = 16, NonceBytes = 12, KeyBytes = 32;

    /// <summary>The bit of a chunk's length that marks the end of the file, so that a reader notices a truncation.</summary>
    const int LastFlag = 0x8000;

    readonly byte[] _header;
    readonly AesGcm _aes;

    public FileCipher(byte[] secret, string name, ReadOnlySpan<byte> header)
    {
        _header = header[..ChunkHeader.Bytes].ToArray();
        _aes = new AesGcm(HKDF.DeriveKey(HashAlgorithmName.SHA256, secret, KeyBytes, _header, Encoding.UTF8.GetBytes(name)), TagBytes);
    }

    public static Span<byte> PayloadOf(Span<byte> chunk) => chunk.Slice(PayloadAt, PayloadBytes);

    /// <summary>Encrypts a chunk whose payload has the given length.</summary>
    public void Encrypt(Span<byte> chunk, long number, int length, bool isLast)
    {
        _header.CopyTo(chunk);
        BinaryPrimitives.WriteUInt16LittleEndian(chunk[ChunkHeader.Bytes..], (ushort)(isLast ? length | LastFlag : length));
        PayloadOf(chunk)[length..].Clear();
        var body = chunk[ChunkHeader.Bytes..^TagBytes];
        _aes.Encrypt(NonceOf(number, stackalloc byte[NonceBytes]), body, body, chunk[^TagBytes..], _header);
    }

    /// <summary>Decrypts a chunk, and returns its payload.</summary>
    /// <exception cref="InvalidDataException">The chunk was not written like this at this position of this file.</exception>
    public Span<byte> Decrypt(Span<byte> chunk, long number, out bool isLast)
    {
        var body = chunk[ChunkHeader.Bytes..^TagBytes];
        try
        {
            _aes.Decrypt(NonceOf(number, stackalloc byte[NonceBytes]), body, chunk[^TagBytes..], body, chunk[..ChunkHeader.Bytes]);
        }
        catch (AuthenticationTagMismatchException e)
        {
            throw new InvalidDataException("it fails authentication, so it was damaged, modified or renamed", e);
        }

        var length = BinaryPrimitives.ReadUInt16LittleEndian(body);
        isLast = (length & LastFlag) != 0;
        return PayloadOf(chunk)[..(length & ~LastFlag)];
    }

    public void Dispose() => _aes.Dispose();

    static Span<byte> NonceOf(long number, Span<byte> nonce)
    {
        nonce.Clear();
        BinaryPrimitives.WriteInt64LittleEndian(nonce, number);
        return nonce;
    }
}
