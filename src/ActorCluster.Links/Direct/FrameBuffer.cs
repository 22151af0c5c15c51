using System.Buffers;

namespace ActorCluster.Links.Direct;

/// <summary>A pooled buffer that grows, so that a frame's size need not be computed first. It holds no memory between frames.</summary>
sealed class FrameBuffer : IBufferWriter<byte>
{
    byte[] _bytes = [];
    int _length;
    int _lastLength;

    public Memory<byte> Written => _bytes.AsMemory(0, _length);

    public void Advance(int count) => _length += count;

    public Span<byte> GetSpan(int sizeHint = 0) => GetMemory(sizeHint).Span;

    public Memory<byte> GetMemory(int sizeHint = 0)
    {
        if (_bytes.Length - _length < Math.Max(1, sizeHint))
        {
            var larger = ArrayPool<byte>.Shared.Rent(Math.Max(Math.Max(8 * 1024, _lastLength), (2 * _length) + sizeHint));
            Written.CopyTo(larger);
            ArrayPool<byte>.Shared.Return(_bytes);
            _bytes = larger;
        }

        return _bytes.AsMemory(_length);
    }

    public void Clear()
    {
        ArrayPool<byte>.Shared.Return(_bytes);
        (_bytes, _length, _lastLength) = ([], 0, _length);
    }
}
