using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.DiskStore;

/// <summary>A view of a store from which another store starts: links to the table files, and new files for the rows in memory.</summary>
/// <param name="layers">The rows, which must have files.</param>
/// <param name="liveBytes">Their estimated size.</param>
/// <param name="isCurrent">Returns whether the store has not begun to flush any later rows.</param>
sealed class RowFork(RowLayers layers, long liveBytes, Func<bool> isCurrent) : LayeredView(layers), IRowFork
{
    public bool TrySave(string directory, RowPatch patch)
    {
        // RocksDB can link only its newest files, and not those of a view. A flush that began earlier does no harm: whichever of its rows the
        // links include are also in the layers. One that begins later is detected afterward, so neither has to wait for the other.
        using var copy = Layers.Files!.Database.Reopen(DatabaseUse.Scratch);
        if (!isCurrent()) return false;
        Layers.WriteTo(copy);
        foreach (var (from, to) in patch.Dropped)
            if (Read(from, to).Any()) copy.Drop(from, to);
        copy.Write([.. patch.Written.Select(row => KeyValuePair.Create<byte[], ByteString?>(row.Key, row.Value))]);
        copy.LinkTo(directory);
        FileSizes.SaveLiveBytes(directory, liveBytes);
        GC.KeepAlive(this);
        return true;
    }
}
