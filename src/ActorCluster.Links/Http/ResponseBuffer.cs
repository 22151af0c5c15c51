using System.Buffers;
using System.IO.Pipelines;
using ActorCluster.Protocol;

namespace ActorCluster.Links.Http;

/// <summary>
/// Holds a response body and counts it against a share of memory until it is disposed. A body that does not fit is discarded, but still measured,
/// so that <see cref="Refusal"/> can distinguish a busy node from a response that can never fit.
/// </summary>
/// <param name="share">The share that pays for the body.</param>
sealed class ResponseBuffer(MemoryShare share) : IBufferWriter<byte>, IDisposable
{
    const int SegmentBytes = 32 * 1024;

    /// <summary>The shared pool would keep a larger array for each thread, outside every budget.</summary>
    const int MaxPooledBytes = 512 * 1024;

    readonly List<byte[]> _segments = new(1);
    byte[] _scratch = [];
    bool _isDiscarded;

    /// <summary>The reservation of the body. The caller may count the data from which it builds the body here too.</summary>
    public MemoryReservation Memory { get; } = new(share);

    /// <summary>The number of bytes written.</summary>
    public long Length { get; private set; }

    /// <summary>The reason why the body was discarded, or null if it fits.</summary>
    public Failure? Refusal => _isDiscarded ? share.Refusal(Length - MemoryReservation.DefaultAllowance) : null;

    /// <summary>The body, in order.</summary>
    public IEnumerable<ReadOnlyMemory<byte>> Segments => Enumerable.Range(0, _segments.Count).Select(SegmentAt);

    /// <summary>Returns the failure to report for a request that may have written before its response was rejected.</summary>
    public static Failure AfterWrite(Failure refusal) =>
        Failures.Unknown(ErrorCode.Overloaded, $"the request was processed, but its response was dropped: {refusal.Message}");

    /// <summary>Sends bytes in pieces. A single write would copy all of them into the server's buffers, however slowly the client reads.</summary>
    public static async ValueTask SendAsync(PipeWriter to, ReadOnlyMemory<byte> bytes, CancellationToken ct = default)
    {
        for (var sent = 0; sent < bytes.Length; sent += SegmentBytes)
        {
            var piece = bytes.Slice(sent, Math.Min(SegmentBytes, bytes.Length - sent));
            if ((await to.WriteAsync(piece, ct).ConfigureAwait(false)).IsCompleted) return;
        }
    }

    /// <summary>Sends the body. Nothing may be written to the buffer afterward.</summary>
    public async ValueTask SendAsync(PipeWriter to, CancellationToken ct = default)
    {
        ReleaseScratch();
        Memory.Trim();
        for (var i = 0; i < _segments.Count; i++)
            if ((await to.WriteAsync(SegmentAt(i), ct).ConfigureAwait(false)).IsCompleted) return;
    }

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_scratch.Length >= Math.Max(sizeHint, 1)) return _scratch;
        ReleaseScratch();
        return _scratch = sizeHint > MaxPooledBytes
            ? GC.AllocateUninitializedArray<byte>(sizeHint)
            : ArrayPool<byte>.Shared.Rent(Math.Max(sizeHint, SegmentBytes));
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public void Advance(int count)
    {
        if (!_isDiscarded && Memory.TryAdd(count) is not null)
        {
            // Releasing immediately lets one of several competing responses complete.
            _isDiscarded = true;
            ReleaseBody();
        }

        if (_isDiscarded) Length += count;
        else Append(_scratch.AsSpan(0, count));
    }

    public void Dispose()
    {
        ReleaseScratch();
        ReleaseBody();
    }

    void Append(ReadOnlySpan<byte> bytes)
    {
        while (!bytes.IsEmpty)
        {
            var at = (int)(Length % SegmentBytes);
            if (at == 0) _segments.Add(ArrayPool<byte>.Shared.Rent(SegmentBytes));
            var count = Math.Min(bytes.Length, SegmentBytes - at);
            bytes[..count].CopyTo(_segments[^1].AsSpan(at));
            bytes = bytes[count..];
            Length += count;
        }
    }

    ReadOnlyMemory<byte> SegmentAt(int index) => _segments[index].AsMemory(0, (int)Math.Min(SegmentBytes, Length - ((long)index * SegmentBytes)));

    void ReleaseScratch()
    {
        if (_scratch.Length is > 0 and <= MaxPooledBytes) ArrayPool<byte>.Shared.Return(_scratch);
        _scratch = [];
    }

    void ReleaseBody()
    {
        foreach (var segment in _segments) ArrayPool<byte>.Shared.Return(segment);
        _segments.Clear();
        Memory.Dispose();
    }
}
