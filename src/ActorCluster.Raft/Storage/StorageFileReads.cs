namespace ActorCluster.Raft.Storage;

/// <summary>Provides reads that continue after short reads.</summary>
static class StorageFileReads
{
    /// <summary>
    /// Reads until the buffer is full or the file ends. A short result means that the file is too short, which the caller should report as
    /// truncation.
    /// </summary>
    public static int ReadFully(this IStorageFile file, long offset, Span<byte> buffer)
    {
        var total = 0;
        while (total < buffer.Length)
        {
            var read = file.Read(offset + total, buffer[total..]);
            if (read == 0) break;
            total += read;
        }

        return total;
    }
}
