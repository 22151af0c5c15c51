using ActorCluster.Protocol;
using ActorCluster.Protocol.Raft;
using Google.Protobuf;

namespace ActorCluster.Raft.Storage;

/// <summary>
/// Manages the files that accompany a snapshot (see <see cref="IStateInFiles"/>), in folders of a directory named after the snapshot. The files are
/// immutable, and a manifest, which is written last, lists them. Many are hard links to files of the previous snapshot.
/// </summary>
static class SnapshotFiles
{
    public const string Extension = ".files";
    const string ListName = "list";
    const int EndBytes = 4096;

    public static string DirectoryOf(string snapshot) => snapshot + Extension;

    /// <summary>Makes the files that a state machine wrote durable, and writes their manifest.</summary>
    /// <param name="files">The file system.</param>
    /// <param name="directory">The directory of the new snapshot.</param>
    /// <param name="before">The files of the snapshot that this one shares tables with. Those keep their checksums, and are not read again.</param>
    /// <param name="readsTables">Whether to compute the checksums of new tables. If not, the next snapshot does.</param>
    /// <returns>The total size of the files.</returns>
    public static long Seal(IFileSystem files, string directory, IEnumerable<SnapshotFileEntry> before, bool readsTables)
    {
        var known = before.ToDictionary(entry => (entry.Folder, entry.Name));
        var list = new SnapshotFileList();
        var bytes = 0L;
        foreach (var folder in files.ListDirectories(directory))
        {
            var path = Path.Combine(directory, folder);
            foreach (var name in files.ListFiles(path))
            {
                using var file = files.Open(Path.Combine(path, name), FileOpening.ReadWrite);
                file.Sync();
                var end = EndChecksumOf(file);
                if (!known.TryGetValue((folder, name), out var entry) || entry.Bytes != (ulong)file.Length || entry.EndChecksum != end
                    || !IsTable(name) || entry.LacksChecksum)
                {
                    var isRead = readsTables || !IsTable(name);
                    entry = new SnapshotFileEntry
                    {
                        Folder = folder,
                        Name = name,
                        Bytes = (ulong)file.Length,
                        Checksum = isRead ? ChecksumOf(file, 0) : 0,
                        LacksChecksum = !isRead,
                        EndChecksum = end,
                    };
                }

                list.Files.Add(entry);
                bytes += (long)entry.Bytes;
            }

            files.SyncDirectory(path);
        }

        new AtomicFile(files, Path.Combine(directory, ListName)).Write(list.ToByteArray());
        return bytes;
    }

    /// <summary>Returns the listed files of a snapshot, or none if it has no list or has been deleted.</summary>
    public static IEnumerable<SnapshotFileEntry> EntriesOf(IFileSystem files, string snapshot)
    {
        try
        {
            return ReadList(files, DirectoryOf(snapshot))?.Files ?? [];
        }
        catch (IOException) when (!files.FileExists(snapshot))
        {
            return []; // The parent of a split has taken its next snapshot meanwhile.
        }
    }

    /// <summary>
    /// Verifies the lengths of all files and the checksums of everything that RocksDB does not verify reliably: its small files, and the end of each
    /// table, whose footer has no checksum.
    /// </summary>
    /// <param name="files">The file system.</param>
    /// <param name="snapshot">The path of the snapshot file.</param>
    /// <param name="group">The snapshot's group.</param>
    /// <param name="content">Whether to also read the tables completely.</param>
    /// <param name="totalBytes">The size of the files according to the snapshot's header, or null if the caller has not just read it.</param>
    /// <exception cref="SnapshotDamagedException">A file does not match the manifest, or the manifest is unreadable.</exception>
    public static SnapshotFolders Check(IFileSystem files, string snapshot, GroupId group, bool content, ulong? totalBytes = null)
    {
        var directory = DirectoryOf(snapshot);
        SnapshotFileList list;
        try
        {
            list = ReadList(files, directory) ?? throw new SnapshotDamagedException(snapshot, group, "the list of its files is missing");
        }
        catch (Exception e) when (e is FileDamagedException or InvalidProtocolBufferException)
        {
            throw new SnapshotDamagedException(snapshot, group, $"the list of its files cannot be read: {e.Message}");
        }

        if (totalBytes is { } total && list.Files.Sum(entry => (long)entry.Bytes) != (long)total)
            throw new SnapshotDamagedException(snapshot, group, "the list of its files belongs to another snapshot");
        foreach (var entry in list.Files)
        {
            var path = Path.Combine(directory, entry.Folder, entry.Name);
            if (!files.FileExists(path)) throw new SnapshotDamagedException(snapshot, group, $"its file {entry.Folder}/{entry.Name} is missing");
            using var file = files.Open(path, FileOpening.Read);
            if ((ulong)file.Length != entry.Bytes)
                throw new SnapshotDamagedException(
                    snapshot, group, $"its file {entry.Folder}/{entry.Name} has {file.Length} bytes instead of {entry.Bytes}");
            var readsAll = !entry.LacksChecksum && (content || !IsTable(entry.Name));
            if (readsAll ? ChecksumOf(file, 0) != entry.Checksum : EndChecksumOf(file) != entry.EndChecksum)
                throw new SnapshotDamagedException(snapshot, group, $"the checksum of its file {entry.Folder}/{entry.Name} is wrong");
        }

        return new SnapshotFolders(directory, [.. list.Files.Select(f => f.Folder).Distinct()]);
    }

    /// <summary>
    /// Returns whether a file is a RocksDB sorted table. Such a table is immutable and ends with properties that identify the session that wrote it
    /// (https://github.com/facebook/rocksdb/wiki/Rocksdb-BlockBasedTable-Format), so the same name, length and final bytes mean the same table.
    /// RocksDB's small files do change.
    /// </summary>
    static bool IsTable(string name) => name.EndsWith(".sst", StringComparison.Ordinal);

    static SnapshotFileList? ReadList(IFileSystem files, string directory) =>
        new AtomicFile(files, Path.Combine(directory, ListName)).Read() is { } bytes ? SnapshotFileList.Parser.ParseFrom(bytes) : null;

    static uint EndChecksumOf(IStorageFile file) => ChecksumOf(file, Math.Max(0, file.Length - EndBytes));

    static uint ChecksumOf(IStorageFile file, long offset)
    {
        var buffer = new byte[Math.Clamp(file.Length - offset, 1, SnapshotFormat.ChunkBytes)];
        var running = uint.MaxValue;
        while (true)
        {
            var read = file.Read(offset, buffer);
            if (read == 0) return ~running;
            running = Crc32C.Continue(running, buffer.AsSpan(0, read));
            offset += read;
        }
    }
}
