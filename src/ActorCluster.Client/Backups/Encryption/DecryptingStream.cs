namespace ActorCluster.Client.Backups;

/// <summary>Decrypts a file while it is read. It returns only authenticated bytes, and ends only where the file was completed.</summary>
/// <param name="inner">The encrypted file, which this stream owns.</param>
/// <param name="open">Returns the cipher for the file that begins with some bytes.</param>
/// <param name="authenticated">Receives the backup ID of the file once its first chunk is authenticated, and may reject it.</param>
sealed class DecryptingStream(Stream inner, Func<ReadOnlySpan<byte>, FileCipher> open, Action<ulong> authenticated) : Stream
{
    const int BatchBytes = FileCipher.BufferedChunks * FileCipher.ChunkBytes;

    /// <summary>The additional byte shows whether the file continues, and begins the next batch.</summary>
    readonly byte[] _chunks = new byte[BatchBytes + 1];

    FileCipher? _cipher;
    Memory<byte> _unread;
    long _number;
    bool _hasEnded;

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default)
    {
        if (!_unread.IsEmpty || _hasEnded) return Take(buffer.Span);
        var free = BeginBatch();
        Decrypt(free.Length - await inner.ReadAtLeastAsync(free, free.Length, throwOnEndOfStream: false, cancellationToken).ConfigureAwait(false));
        return Take(buffer.Span);
    }

    public override Task<int> ReadAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        ReadAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (!_unread.IsEmpty || _hasEnded) return Take(buffer);
        var free = BeginBatch().Span;
        Decrypt(free.Length - inner.ReadAtLeast(free, free.Length, throwOnEndOfStream: false));
        return Take(buffer);
    }

    public override void Flush()
    {
    }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing)
        {
            _cipher?.Dispose();
            inner.Dispose();
        }

        base.Dispose(disposing);
    }

    /// <summary>Returns the part of the buffer to fill.</summary>
    Memory<byte> BeginBatch()
    {
        if (_cipher is null) return _chunks;
        _chunks[0] = _chunks[BatchBytes];
        return _chunks.AsMemory(1);
    }

    /// <summary>Decrypts the buffer, of which the last bytes may be unfilled, and moves the payloads to its beginning.</summary>
    void Decrypt(int unfilled)
    {
        var data = _chunks.AsSpan(..^unfilled);
        _cipher ??= open(data);
        var (position, length, isLast) = (0, 0, false);
        for (; !isLast && position + FileCipher.ChunkBytes <= data.Length; position += FileCipher.ChunkBytes)
        {
            var payload = _cipher.Decrypt(data.Slice(position, FileCipher.ChunkBytes), _number, out isLast);
            if (_number++ == 0) authenticated(ChunkHeader.BackupIdOf(data));
            payload.CopyTo(data[length..]);
            length += payload.Length;
        }

        if (isLast && position < data.Length) throw new InvalidDataException("data was appended to it");
        if (!isLast && unfilled > 0) throw new EndOfStreamException("it ends before its last chunk");
        (_unread, _hasEnded) = (_chunks.AsMemory(0, length), isLast);
    }

    int Take(Span<byte> buffer)
    {
        var count = Math.Min(buffer.Length, _unread.Length);
        _unread.Span[..count].CopyTo(buffer);
        _unread = _unread[count..];
        return count;
    }
}
