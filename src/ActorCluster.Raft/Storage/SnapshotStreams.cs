using System.Buffers.Binary;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;

namespace ActorCluster.Raft.Storage;

/// <summary>A stream that writes its data to a snapshot file as checksummed chunks.</summary>
sealed class SnapshotWriteStream(IStorageFile file, GroupId group, SnapshotMeta meta, int contentStart) : Stream
{
    /// <summary>The buffer grows with the content, because a whole chunk is a large object, whose allocation causes full collections.</summary>
    byte[] _chunk = [];
    int _filled;
    long _chunks;
    long _fileOffset = contentStart;

    /// <summary>Gets the number of content bytes written so far.</summary>
    public override long Length => (_chunks * SnapshotFormat.ChunkBytes) + _filled;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Position
    {
        get => Length;
        set => throw new NotSupportedException();
    }

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var part = Math.Min(buffer.Length, SnapshotFormat.ChunkBytes - _filled);
            Reserve(_filled + part);
            buffer[..part].CopyTo(_chunk.AsSpan(SnapshotFormat.ChunkHeaderBytes + _filled));
            buffer = buffer[part..];
            _filled += part;
            if (_filled == SnapshotFormat.ChunkBytes) WriteChunk();
        }
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    /// <summary>Does nothing. The store syncs the file once, after everything is written.</summary>
    public override void Flush()
    {
    }

    /// <summary>Writes the last, partial chunk and returns the size of the content.</summary>
    public long Complete()
    {
        var size = Length;
        if (_filled > 0) WriteChunk();
        return size;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    void Reserve(int contentBytes)
    {
        if (SnapshotFormat.ChunkHeaderBytes + contentBytes <= _chunk.Length) return;
        Array.Resize(ref _chunk, SnapshotFormat.ChunkHeaderBytes + Math.Min(2 * contentBytes, SnapshotFormat.ChunkBytes));
    }

    void WriteChunk()
    {
        var content = _chunk.AsSpan(SnapshotFormat.ChunkHeaderBytes, _filled);
        BinaryPrimitives.WriteUInt32LittleEndian(_chunk, SnapshotFormat.ChunkChecksum(group, meta, _chunks, content));
        file.Write(_fileOffset, _chunk.AsSpan(0, SnapshotFormat.ChunkHeaderBytes + _filled));
        _fileOffset += SnapshotFormat.ChunkHeaderBytes + _filled;
        _chunks++;
        _filled = 0;
    }
}

/// <summary>A stream that reads the content of a snapshot file. Each chunk is verified before any of its bytes are returned.</summary>
sealed class SnapshotReadStream(IStorageFile file, string path, GroupId group, SnapshotMeta meta, int contentStart) : Stream
{
    readonly byte[] _chunk = new byte[SnapshotFormat.ChunkHeaderBytes + Math.Min(meta.SizeBytes, SnapshotFormat.ChunkBytes)];
    long _loaded = -1;
    long _position;

    public override long Length { get; } = (long)meta.SizeBytes;

    public override bool CanRead => true;

    public override bool CanSeek => true;

    public override bool CanWrite => false;

    public override long Position
    {
        get => _position;
        set => Seek(value, SeekOrigin.Begin);
    }

    public override int Read(Span<byte> buffer)
    {
        if (buffer.IsEmpty || _position >= Length) return 0;
        var chunk = _position / SnapshotFormat.ChunkBytes;
        var content = Load(chunk)[(int)(_position % SnapshotFormat.ChunkBytes)..];
        var part = Math.Min(buffer.Length, content.Length);
        content[..part].CopyTo(buffer);
        _position += part;
        return part;
    }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override long Seek(long offset, SeekOrigin origin)
    {
        var target = origin switch
        {
            SeekOrigin.Begin => offset,
            SeekOrigin.Current => _position + offset,
            _ => Length + offset,
        };
        ArgumentOutOfRangeException.ThrowIfNegative(target, nameof(offset));
        return _position = target;
    }

    public override void Flush()
    {
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) file.Dispose();
        base.Dispose(disposing);
    }

    ReadOnlySpan<byte> Load(long chunk)
    {
        var start = chunk * SnapshotFormat.ChunkBytes;
        var bytes = (int)Math.Min(SnapshotFormat.ChunkBytes, Length - start);
        var content = _chunk.AsSpan(SnapshotFormat.ChunkHeaderBytes, bytes);
        if (_loaded == chunk) return content;

        _loaded = -1;
        var offset = contentStart + start + (chunk * SnapshotFormat.ChunkHeaderBytes);
        var read = file.ReadFully(offset, _chunk.AsSpan(0, SnapshotFormat.ChunkHeaderBytes + bytes));
        if (read != SnapshotFormat.ChunkHeaderBytes + bytes)
            throw new SnapshotDamagedException(path, group, $"it is truncated in the middle of chunk {chunk}");
        if (BinaryPrimitives.ReadUInt32LittleEndian(_chunk) != SnapshotFormat.ChunkChecksum(group, meta, chunk, content))
            throw new SnapshotDamagedException(path, group, $"the checksum of chunk {chunk} (content offset {start}) is wrong");
        _loaded = chunk;
        return content;
    }
}
