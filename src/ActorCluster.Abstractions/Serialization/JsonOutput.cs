using System.Buffers;
using System.Text.Json;

namespace ActorCluster.Serialization;

/// <summary>
/// A JSON writer with a growing buffer. Each thread reuses them. Output beyond the first few kilobytes goes to pooled arrays, which keeps the
/// serialization of large states off the large object heap.
/// </summary>
sealed class JsonOutput : IBufferWriter<byte>, IDisposable
{
    /// <summary>The writer asks for at least 4,096 more bytes whenever it grows.</summary>
    const int OwnBytes = 4096;

    /// <summary>The thread's first idle instance. A part, a converter or a getter may be serialized while another is in use.</summary>
    [ThreadStatic]
    static JsonOutput? _idle;

    readonly byte[] _own = new byte[OwnBytes];
    byte[] _bytes;
    int _length;
    JsonOutput? _nextIdle;

    JsonOutput(JsonWriterOptions options) => (_bytes, Json) = (_own, new Utf8JsonWriter(this, options));

    public Utf8JsonWriter Json { get; private set; }

    /// <summary>Returns an empty instance. The catalogs' options differ only in the encoder and the depth.</summary>
    public static JsonOutput Rent(JsonWriterOptions options)
    {
        if (_idle is not { } output) return new JsonOutput(options);
        _idle = output._nextIdle;
        var current = output.Json.Options;
        if (current.Encoder != options.Encoder || current.MaxDepth != options.MaxDepth) output.Json = new Utf8JsonWriter(output, options);
        return output;
    }

    public void Advance(int count) => _length += count;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        var needed = _length + Math.Max(sizeHint, 1);
        if (needed > _bytes.Length)
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(needed, 2 * _bytes.Length));
            _bytes.AsSpan(0, _length).CopyTo(larger);
            SwitchTo(larger);
        }

        return _bytes.AsMemory(_length);
    }

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    /// <summary>Returns the output so far, which is valid until the next write.</summary>
    public ReadOnlySpan<byte> Flush()
    {
        Json.Flush();
        return _bytes.AsSpan(0, _length);
    }

    public byte[] ToArray() => Flush().ToArray();

    /// <summary>Discards the output.</summary>
    public void Reset()
    {
        Json.Reset();
        _length = 0;
    }

    /// <summary>Discards the output and returns the instance to its thread.</summary>
    public void Dispose()
    {
        Reset();
        SwitchTo(_own);
        _nextIdle = _idle;
        _idle = this;
    }

    void SwitchTo(byte[] bytes)
    {
        if (_bytes != _own) ArrayPool<byte>.Shared.Return(_bytes);
        _bytes = bytes;
    }
}
