using System.Buffers.Binary;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Repairs the end of the last segment at startup, before the node relies on what it read there. A failed sync leaves bytes that are readable but not
/// on the disk, and the operating system considers them clean, so a later sync does not write them (Rebello et al., "Can Applications Recover from
/// fsync Failures?", USENIX ATC 2020). They reach the disk only if they are written again.
/// </summary>
static class UnsyncedTail
{
    const int ChunkBytes = 256 * 1024;

    /// <summary>
    /// The magic value that starts the marker of <see cref="Clear"/>, in the position of a batch's checksum and length. It is followed by the offset
    /// up to which the segment is cleared.
    /// </summary>
    const ulong ClearedUpTo = 0xFFFF_FFFF_5241_454C;

    /// <summary>
    /// Rewrites, unchanged, the bytes between the last position that the log records as durable and the end of the log. They are durable after a
    /// sync.
    /// </summary>
    public static void WriteAgain(IStorageFile file, LogPosition durable, LogPosition end)
    {
        var start = durable.Segment == end.Segment ? durable.Offset : LogFormat.SectorBytes;
        var buffer = new byte[Math.Clamp(end.Offset - start, 0, ChunkBytes)];
        for (var offset = start; offset < end.Offset;)
        {
            var chunk = buffer.AsSpan(0, (int)Math.Min(ChunkBytes, end.Offset - offset));
            if (file.ReadFully(offset, chunk) != chunk.Length)
                throw new IOException($"the log ends before offset {end.Offset}, although it was previously read up to that offset");
            file.Write(offset, chunk);
            offset += chunk.Length;
        }
    }

    /// <summary>
    /// Durably zeroes the bytes after the end of the log, so that an old record is never read as the successor of a new one. The bytes are
    /// overwritten because truncating the file would release its reserved space. The first sector records the end of the cleared range until the next
    /// batch replaces it. If the sync fails, the next start may read zeros that are not on the disk, and uses this marker to write them again.
    /// </summary>
    public static void Clear(IStorageFile file, long end)
    {
        var last = LastUsed(file, end);
        var zeros = new byte[Math.Clamp(last - end, LogFormat.SectorBytes, ChunkBytes)];
        var mark = zeros.AsSpan(0, LogFormat.SectorBytes);
        BinaryPrimitives.WriteUInt64LittleEndian(mark, ClearedUpTo);
        BinaryPrimitives.WriteInt64LittleEndian(mark[sizeof(ulong)..], last);
        file.Write(end, mark[..(int)Math.Min(mark.Length, file.Length - end)]);
        mark.Clear();
        for (var offset = end + mark.Length; offset < last; offset += ChunkBytes)
            file.Write(offset, zeros.AsSpan(0, (int)Math.Min(ChunkBytes, last - offset)));
        file.Sync();
    }

    /// <summary>Returns the offset after which the segment contains only zeros, both in the page cache and on the disk.</summary>
    static long LastUsed(IStorageFile file, long end)
    {
        var reader = new SegmentReader(file);
        var first = reader.Read(end, 2 * sizeof(ulong));
        var last = first.Length == 2 * sizeof(ulong) && BinaryPrimitives.ReadUInt64LittleEndian(first) == ClearedUpTo
            ? Math.Clamp(BinaryPrimitives.ReadInt64LittleEndian(first[sizeof(ulong)..]), end, reader.Length)
            : end;
        for (var offset = end; offset < reader.Length; offset += LogFormat.SectorBytes)
        {
            var sector = reader.Read(offset, LogFormat.SectorBytes);
            if (sector.ContainsAnyExcept((byte)0)) last = Math.Max(last, offset + sector.Length);
        }

        return last;
    }
}
