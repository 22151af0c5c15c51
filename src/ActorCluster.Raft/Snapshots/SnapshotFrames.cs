using System.Buffers.Binary;
using ActorCluster.Protocol.Raft;
using ActorCluster.Raft.Storage;
using Google.Protobuf;

namespace ActorCluster.Raft.Snapshots;

/// <summary>The kind of a frame in a snapshot transfer.</summary>
enum SnapshotFrame : byte
{
    /// <summary>A <see cref="SnapshotOffer"/>.</summary>
    Offer = 1,

    /// <summary>An offset (8 bytes), followed by the content that starts at that offset.</summary>
    Chunk = 2,

    /// <summary>CRC-32C of the whole content (4 bytes).</summary>
    End = 3,

    /// <summary>A <see cref="SnapshotAnswer"/>.</summary>
    Answer = 4,
}

/// <summary>The exception that is thrown when a frame has an invalid checksum, length or kind. It ends the transfer.</summary>
sealed class SnapshotFrameException(string message) : IOException(message);

/// <summary>
/// Encodes snapshot frames. The layout is little-endian: kind (1 byte), payload length (4), CRC-32C of the kind, length and payload (4), payload.
/// </summary>
static class SnapshotFrames
{
    /// <summary>The format version of the whole stream, sent in <see cref="SnapshotOffer.Format"/>.</summary>
    public const uint Format = 1;

    public const int HeaderBytes = 9;
    public const int OffsetBytes = 8;

    /// <summary>The offset of a chunk's content within its frame.</summary>
    public const int ContentStart = HeaderBytes + OffsetBytes;

    /// <summary>The maximum size of an offer or response. These are small, because a configuration has a bounded number of members.</summary>
    public const int MaxMessageBytes = 64 * 1024;

    public static int MaxPayloadBytes(SnapshotFrame kind) => kind switch
    {
        SnapshotFrame.Chunk => OffsetBytes + RaftLimits.SnapshotChunkBytes,
        SnapshotFrame.End => sizeof(uint),
        SnapshotFrame.Offer or SnapshotFrame.Answer => MaxMessageBytes,
        _ => throw new SnapshotFrameException($"unknown frame kind {(byte)kind}"),
    };

    public static byte[] Of(SnapshotFrame kind, IMessage message)
    {
        var frame = new byte[HeaderBytes + message.CalculateSize()];
        message.WriteTo(frame.AsSpan(HeaderBytes));
        Seal(frame, kind);
        return frame;
    }

    public static byte[] End(uint checksum)
    {
        var frame = new byte[HeaderBytes + sizeof(uint)];
        BinaryPrimitives.WriteUInt32LittleEndian(frame.AsSpan(HeaderBytes), checksum);
        Seal(frame, SnapshotFrame.End);
        return frame;
    }

    /// <summary>Completes a chunk frame in a buffer that already has its content at <see cref="ContentStart"/>.</summary>
    public static void SealChunk(Span<byte> frame, long offset)
    {
        BinaryPrimitives.WriteInt64LittleEndian(frame[HeaderBytes..], offset);
        Seal(frame, SnapshotFrame.Chunk);
    }

    public static uint Checksum(ReadOnlySpan<byte> header, ReadOnlySpan<byte> payload) =>
        ~Crc32C.Continue(Crc32C.Continue(uint.MaxValue, header[..5]), payload);

    static void Seal(Span<byte> frame, SnapshotFrame kind)
    {
        frame[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(frame[1..], frame.Length - HeaderBytes);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[5..], Checksum(frame, frame[HeaderBytes..]));
    }
}

/// <summary>Reads snapshot frames. Each length is validated before memory is allocated for it.</summary>
sealed class SnapshotFrameReader(Stream input)
{
    readonly byte[] _header = new byte[SnapshotFrames.HeaderBytes];
    byte[] _payload = new byte[1024];

    /// <summary>Reads the next frame. Its payload is valid until the next read.</summary>
    /// <exception cref="SnapshotFrameException">The frame is corrupt or exceeds the size limit for its kind.</exception>
    /// <exception cref="EndOfStreamException">The stream ended.</exception>
    public async ValueTask<(SnapshotFrame Kind, ReadOnlyMemory<byte> Payload)> ReadAsync(CancellationToken ct)
    {
        await input.ReadExactlyAsync(_header, ct).ConfigureAwait(false);
        var kind = (SnapshotFrame)_header[0];
        var length = BinaryPrimitives.ReadUInt32LittleEndian(_header.AsSpan(1));
        var most = SnapshotFrames.MaxPayloadBytes(kind);
        if (length > (uint)most) throw new SnapshotFrameException($"a frame of kind {kind} has {length} bytes, the limit is {most}");
        if (_payload.Length < length) _payload = new byte[length];
        var payload = _payload.AsMemory(0, (int)length);
        await input.ReadExactlyAsync(payload, ct).ConfigureAwait(false);
        if (SnapshotFrames.Checksum(_header, payload.Span) != BinaryPrimitives.ReadUInt32LittleEndian(_header.AsSpan(5)))
            throw new SnapshotFrameException($"checksum mismatch in a frame of kind {kind} with {length} bytes");
        return (kind, payload);
    }

    /// <summary>Reads a frame of the expected kind and parses its message.</summary>
    /// <exception cref="SnapshotFrameException">The frame has a different kind or cannot be parsed.</exception>
    public async ValueTask<T> ReadAsync<T>(SnapshotFrame expected, MessageParser<T> parser, CancellationToken ct) where T : IMessage<T>
    {
        var (kind, payload) = await ReadAsync(ct).ConfigureAwait(false);
        if (kind != expected) throw new SnapshotFrameException($"received a frame of kind {kind}; expected {expected}");
        try
        {
            return parser.ParseFrom(payload.Span);
        }
        catch (InvalidProtocolBufferException)
        {
            throw new SnapshotFrameException($"a frame of kind {kind} does not contain a valid {typeof(T).Name}");
        }
    }
}
