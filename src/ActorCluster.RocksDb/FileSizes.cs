using System.Buffers.Binary;
using System.Globalization;
using ActorCluster.Raft.Storage;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>The totals of a database's table files. They come from the files' properties, so no row is read.</summary>
/// <param name="Bytes">The uncompressed size of all keys and values, including the deleted and overwritten ones.</param>
/// <param name="Entries">The number of rows and tombstones.</param>
/// <param name="Tombstones">The number of tombstones.</param>
/// <param name="HasDroppedRanges">Whether a tombstone covers a whole range, of unknown size.</param>
readonly record struct FileSizes(long Bytes, long Entries, long Tombstones, bool HasDroppedRanges)
{
    /// <summary>The file in a checkpoint that holds the estimated size of its live rows. RocksDB ignores it.</summary>
    const string LiveFile = "live-bytes";

    /// <summary>RocksDB appends a sequence number and a type to each key.</summary>
    const int KeySuffixBytes = 8;

    /// <summary>Reads the totals, which TableProperties::ToString formats as "name=value; ". RocksDB has none after a read error.</summary>
    public static FileSizes? Of(RocksDb database)
    {
        if (database.GetProperty("rocksdb.aggregated-table-properties") is not { } text) return null;
        var pairs = text.Split("; ").Select(pair => pair.Split('=')).ToLookup(pair => pair[0], pair => pair[^1], StringComparer.Ordinal);
        var entries = Number("# entries");
        var bytes = Number("raw key size") + Number("raw value size") - (KeySuffixBytes * entries);
        return new FileSizes(bytes, entries, Number("# deletions"), Number("# range deletions") > 0);

        long Number(string name) => long.Parse(pairs[name].Single(), CultureInfo.InvariantCulture);
    }

    public static void SaveLiveBytes(string directory, long bytes)
    {
        Span<byte> content = stackalloc byte[sizeof(long)];
        BinaryPrimitives.WriteInt64LittleEndian(content, bytes);
        using var file = OsFileSystem.Instance.Open(Path.Combine(directory, LiveFile), FileOpening.Create);
        file.Write(0, content);
    }

    /// <summary>Returns the size of the live rows of a checkpoint. In one of 0.6.0 or earlier, a tombstone counts as an average row.</summary>
    public long LiveBytesIn(string directory)
    {
        var path = Path.Combine(directory, LiveFile);
        if (File.Exists(path) && File.ReadAllBytes(path) is { Length: sizeof(long) } content)
            return Math.Clamp(BinaryPrimitives.ReadInt64LittleEndian(content), 0, Bytes);
        var rows = Entries - Tombstones;
        return rows <= Tombstones ? 0 : (long)((double)Bytes * (rows - Tombstones) / rows);
    }
}
