using System.Runtime.ExceptionServices;

namespace ActorCluster.Client.Backups;

/// <summary>
/// Encrypts a file while it is written, and owns the stream and the cipher. Disposing writes the last chunk, unless a write has failed or the file
/// was canceled, so an incomplete file never passes for a complete one.
/// </summary>
sealed class EncryptingStream(Stream inner, FileCipher cipher, CancellationToken canceled) : Stream
{
    readonly byte[] _chunks = new byte[FileCipher.BufferedChunks * FileCipher.ChunkBytes];
    long _firstNumber;

    /// <summary>The payload that has not been encrypted yet.</summary>
    int _length;

    bool _isDisposed;

    /// <summary>Every later call throws the first failure again. A compressor still writes its trailer, which must not hide the cause.</summary>
    ExceptionDispatchInfo? _failure;

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => !_isDisposed;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override async ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default)
    {
        ObjectDisposedException.ThrowIf(_isDisposed, this);
        _failure?.Throw();
        try
        {
            while (!(buffer = buffer[Append(buffer.Span)..]).IsEmpty)
                await inner.WriteAsync(Encrypt(isEnd: false), cancellationToken).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            _failure = ExceptionDispatchInfo.Capture(e);
            throw;
        }
    }

    public override Task WriteAsync(byte[] buffer, int offset, int count, CancellationToken cancellationToken) =>
        WriteAsync(buffer.AsMemory(offset, count), cancellationToken).AsTask();

    public override void Write(byte[] buffer, int offset, int count) => WriteAsync(buffer, offset, count, canceled).GetAwaiter().GetResult();

    public override async ValueTask DisposeAsync()
    {
        if (_isDisposed) return;
        _isDisposed = true;
        using (cipher)
        await using (inner.ConfigureAwait(false))
        {
            _failure?.Throw();
            canceled.ThrowIfCancellationRequested();
            await inner.WriteAsync(Encrypt(isEnd: true), canceled).ConfigureAwait(false);
        }
    }

    public override void Flush()
    {
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();

    protected override void Dispose(bool disposing)
    {
        if (disposing) DisposeAsync().AsTask().GetAwaiter().GetResult();
        base.Dispose(disposing);
    }

    Span<byte> Chunk(int index) => _chunks.AsSpan(index * FileCipher.ChunkBytes, FileCipher.ChunkBytes);

    /// <summary>Buffers as much as fits, and returns that number of bytes.</summary>
    int Append(ReadOnlySpan<byte> data)
    {
        var taken = 0;
        while (taken < data.Length && _length < FileCipher.BufferedChunks * FileCipher.PayloadBytes)
        {
            var (index, offset) = Math.DivRem(_length, FileCipher.PayloadBytes);
            var count = Math.Min(data.Length - taken, FileCipher.PayloadBytes - offset);
            data.Slice(taken, count).CopyTo(FileCipher.PayloadOf(Chunk(index))[offset..]);
            (taken, _length) = (taken + count, _length + count);
        }

        return taken;
    }

    /// <summary>Encrypts the buffered chunks, which are valid until the next write. Even an empty file has one.</summary>
    ReadOnlyMemory<byte> Encrypt(bool isEnd)
    {
        var count = 0;
        do
        {
            var length = Math.Min(_length, FileCipher.PayloadBytes);
            _length -= length;
            cipher.Encrypt(Chunk(count++), _firstNumber++, length, isLast: isEnd && _length == 0);
        }
        while (_length > 0);

        return _chunks.AsMemory(0, count * FileCipher.ChunkBytes);
    }
}
