using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using ActorCluster.Protocol.Links;
using Google.Protobuf;
using Grpc.Core;

namespace ActorCluster.Links.Direct;

/// <summary>
/// Carries a link's frames directly on a TCP or TLS connection. Each frame follows its length, which is a little-endian 32-bit integer. The lengths
/// -1 and -2 stand for a ping and its response. One reader and one writer may use the stream at a time.
/// </summary>
sealed class FrameStream : IAsyncStreamReader<LinkFrame>, IAsyncStreamWriter<LinkFrame>, IDisposable
{
    const int HeaderBytes = sizeof(int);
    const int Ping = -1;
    const int Pong = -2;

    /// <summary>The maximum size of the first frame, which arrives before the peer is authenticated.</summary>
    const int MaxGreetingBytes = 64 * 1024;

    readonly PipeReader _input;
    readonly Stream _output;
    readonly LinkOptions _options;
    readonly SemaphoreSlim _writing = new(1, 1);
    readonly FrameBuffer _buffer = new();
    readonly ITimer _keepAlive;
    int _silentPeriods;
    int _pendingSignals;
    volatile Exception? _failure;

    public FrameStream(PipeReader input, Stream output, LinkOptions options, TimeProvider time)
    {
        (_input, _output, _options) = (input, output, options);
        _keepAlive = time.CreateTimer(static stream => ((FrameStream)stream!).CheckPeer(), this, options.PingDelay, options.PingDelay);
    }

    /// <summary>
    /// Gets the bytes with which both sides begin. They are longer than the preface of HTTP/2 and end like an HTTP/1 request, so that any other
    /// server rejects them immediately.
    /// </summary>
    public static ReadOnlyMemory<byte> Preface { get; } = "ACTORCLUSTER * DIRECT-LINK/1\r\n\r\n"u8.ToArray();

    public LinkFrame Current { get; private set; } = null!;

    WriteOptions? IAsyncStreamWriter<LinkFrame>.WriteOptions { get; set; }

    /// <summary>Consumes the preface and returns true, or consumes nothing and returns false if the peer sends something else.</summary>
    public static async Task<bool> ReadPrefaceAsync(PipeReader input, CancellationToken ct)
    {
        while (true)
        {
            var read = await input.ReadAsync(ct).ConfigureAwait(false);
            var start = read.Buffer.Slice(0, Math.Min(read.Buffer.Length, Preface.Length));
            var matches = Preface.Span.StartsWith(start.ToArray());
            var isWhole = matches && start.Length == Preface.Length;
            if (isWhole || !matches || read.IsCompleted)
            {
                input.AdvanceTo(isWhole ? start.End : start.Start);
                return isWhole;
            }

            input.AdvanceTo(start.Start, start.End);
        }
    }

    public async Task<bool> MoveNext(CancellationToken cancellationToken)
    {
        while (true)
        {
            var read = await _input.ReadAsync(cancellationToken).ConfigureAwait(false);
            if (_failure is { } failure) throw new IOException(failure.Message);
            Volatile.Write(ref _silentPeriods, 0);
            var unread = read.Buffer;
            var hasFrame = TryParse(ref unread);
            _input.AdvanceTo(unread.Start, hasFrame ? unread.Start : unread.End);
            if (hasFrame || read.IsCompleted) return hasFrame;
        }
    }

    public Task WriteAsync(LinkFrame message) => WriteAsync(message, CancellationToken.None);

    public Task WriteAsync(LinkFrame message, CancellationToken cancellationToken) => WriteAsync(signal: 0, message, cancellationToken);

    public void Dispose() => _keepAlive.Dispose();

    async Task WriteAsync(int signal, LinkFrame? frame, CancellationToken ct)
    {
        await _writing.WaitAsync(ct).ConfigureAwait(false);
        try
        {
            _buffer.GetSpan(HeaderBytes);
            _buffer.Advance(HeaderBytes);
            frame?.WriteTo(_buffer);
            var bytes = _buffer.Written;
            BinaryPrimitives.WriteInt32LittleEndian(bytes.Span, frame is null ? signal : bytes.Length - HeaderBytes);
            await _output.WriteAsync(bytes, ct).ConfigureAwait(false);
        }
        finally
        {
            _buffer.Clear();
            _writing.Release();
        }
    }

    bool TryParse(ref ReadOnlySequence<byte> unread)
    {
        var reader = new SequenceReader<byte>(unread);
        while (reader.TryReadLittleEndian(out int length))
        {
            if (length is Ping or Pong)
            {
                unread = reader.UnreadSequence;
                if (length == Ping) _ = SignalAsync(Pong);
                continue;
            }

            var limit = Current is null ? MaxGreetingBytes : _options.MaxFrameBytes;
            if ((uint)length > limit) throw new IOException($"a frame has {(uint)length} bytes; the limit is {limit}");
            if (reader.Remaining < length) return false;
            var frame = unread.Slice(reader.Position, length);
            Current = LinkFrame.Parser.ParseFrom(frame);
            unread = unread.Slice(frame.End);
            return true;
        }

        return false;
    }

    /// <summary>Counts periods instead of time, so that a pause of this process does not count against the peer.</summary>
    void CheckPeer()
    {
        var silent = Interlocked.Increment(ref _silentPeriods) - 1;
        if (silent * _options.PingDelay >= _options.PingTimeout && silent > 1) Fail(new TimeoutException("the peer did not respond to a ping"));
        else if (silent > 0) _ = SignalAsync(Ping);
    }

    /// <summary>Any bytes show the peer that this side is alive, so one signal at a time suffices.</summary>
    async Task SignalAsync(int signal)
    {
        if (Interlocked.Exchange(ref _pendingSignals, 1) == 1) return;
        try
        {
            await WriteAsync(signal, null, CancellationToken.None).ConfigureAwait(false);
            Volatile.Write(ref _pendingSignals, 0);
        }
        catch (Exception e) when (e is IOException or InvalidOperationException or OperationCanceledException)
        {
            Fail(e);
        }
    }

    void Fail(Exception reason)
    {
        _failure ??= reason;
        _input.CancelPendingRead();
    }
}
