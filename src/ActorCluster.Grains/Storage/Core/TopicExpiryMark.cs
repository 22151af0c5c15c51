using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Grains.Storage;

/// <summary>
/// Records that each plain topic of a partition has the reminder that removes its events, which those of release 0.7.0 lack. A split copies the mark.
/// A merge drops it, and so does an import or a restore of a topic. Any thread may read the properties.
/// </summary>
sealed class TopicExpiryMark(IRowStore rows)
{
    volatile bool _isSet = rows.TryGet(Key, out _);
    volatile int _imports;

    public static byte[] Key { get; } = [19];

    public bool IsSet => _isSet;

    /// <summary>Gets the number of entries that have imported topics since this object was created. It is not replicated.</summary>
    public int Imports => _imports;

    public void Set()
    {
        rows.Set(Key, ByteString.Empty);
        _isSet = true;
    }

    public void NoteImport()
    {
        if (_isSet) rows.Remove(Key);
        _isSet = false;
        _imports++;
    }
}
