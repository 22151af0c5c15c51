using System.Buffers;
using Google.Protobuf;

namespace ActorCluster.Protocol.Backup;

/// <summary>Encodes sorted records as a layer: blocks, an index with the first key and the handle of each block, and the index's handle.</summary>
sealed class LayerEncoder
{
    const int BlockBytes = 32 * 1024;

    readonly ArrayBufferWriter<byte> _block = new();
    readonly ArrayBufferWriter<byte> _index = new();
    byte[] _firstKey = [];
    byte[] _lastKey = [];

    /// <returns>The next bytes of the layer, which are empty until a block is full.</returns>
    public byte[] Add(in ArchiveRecord record)
    {
        if (record.Key.AsSpan().SequenceCompareTo(_lastKey) <= 0) throw new InvalidDataException($"the records of {record.Section} are out of order");
        if (_block.WrittenCount == 0) _firstKey = record.Key;
        _lastKey = record.Key;
        ArchiveBlocks.Append(_block, record);
        return _block.WrittenCount < BlockBytes ? [] : EndBlock();
    }

    /// <returns>The last bytes of the layer.</returns>
    public byte[] Complete()
    {
        var last = _block.WrittenCount == 0 ? [] : EndBlock();
        var index = ArchiveBlocks.Compress(_index.WrittenSpan);
        return [.. last, .. index, .. BlockHandle.Encode(index)];
    }

    byte[] EndBlock()
    {
        var block = ArchiveBlocks.Compress(_block.WrittenSpan);
        _block.ResetWrittenCount();
        ArchiveBlocks.Append(_index, new ArchiveRecord(_firstKey, UnsafeByteOperations.UnsafeWrap(BlockHandle.Encode(block))));
        return block;
    }
}
