using System.Globalization;
using ActorCluster.Files;
using ActorCluster.Raft.Storage;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>Shares, verifies and opens the files of a database that nothing writes to.</summary>
static class DatabaseFiles
{
    /// <summary>Creates a directory with the files of another. All are hard links, except those that the new database will modify.</summary>
    /// <exception cref="DiskFullException">The disk is full. Nothing was created.</exception>
    public static void Share(string source, string directory, DatabaseUse use)
    {
        Create(directory);
        try
        {
            foreach (var path in Directory.GetFiles(source))
            {
                var to = Path.Combine(directory, Path.GetFileName(path));
                if (use == DatabaseUse.Reading || IsTable(path)) HardLink.Make(path, to);
                else File.Copy(path, to);
            }
        }
        catch (IOException e)
        {
            DiskRows.TryDelete(directory);
            if (OsFileSystem.IsDiskFull(e)) throw new DiskFullException(directory, e);
            throw;
        }
    }

    /// <summary>Creates a directory, without the sync that a durable one would need.</summary>
    /// <exception cref="DiskFullException">The disk is full.</exception>
    public static string Create(string directory)
    {
        try
        {
            return PrivateFiles.CreateDirectory(directory).FullName;
        }
        catch (IOException e) when (OsFileSystem.IsDiskFull(e))
        {
            throw new DiskFullException(directory, e);
        }
    }

    /// <exception cref="DiskFullException">The disk is full.</exception>
    /// <exception cref="FilesDamagedException">A file is corrupt or missing.</exception>
    public static RocksDb Open(DiskRows disk, string directory, DatabaseUse use) => Classify(directory, () =>
    {
        if (use == DatabaseUse.Reading) return OpenToRead(disk, directory);

        // Opening for writes deletes every table that the MANIFEST does not name, so the check comes first.
        if (Directory.EnumerateFiles(directory).Any()) OpenToRead(disk, directory).Dispose();
        return RocksDb.Open(use == DatabaseUse.Scratch ? disk.ScratchOptions : disk.Options, directory);
    });

    /// <summary>Verifies the checksum of every block of every table.</summary>
    /// <exception cref="FilesDamagedException">A file is corrupt or missing.</exception>
    public static void Verify(DiskRows disk, string directory) => Classify(directory, () =>
    {
        using var database = OpenToRead(disk, directory);
        Native.Instance.rocksdb_verify_checksum(database.Handle);
        return true;
    });

    /// <summary>
    /// RocksDB mistakes a MANIFEST record with a corrupt length for a torn write, and silently opens an earlier version. A checkpoint holds exactly
    /// the tables of its last version, which reveals that.
    /// </summary>
    static RocksDb OpenToRead(DiskRows disk, string directory)
    {
        var present = new DirectoryInfo(directory).GetFiles().Where(file => IsTable(file.Name)).Sum(file => file.Length);
        var database = RocksDb.OpenReadOnly(disk.Options, directory, errorIfLogFileExists: false);
        var named = long.Parse(database.GetProperty("rocksdb.live-sst-files-size"), CultureInfo.InvariantCulture);
        if (named == present) return database;
        database.Dispose();
        throw new FilesDamagedException(directory, $"its MANIFEST names {named} bytes of tables, but it holds {present}");
    }

    static T Classify<T>(string directory, Func<T> open)
    {
        try
        {
            return open();
        }
        catch (RocksDbException e)
        {
            if (RocksDbErrors.IsFull(e)) throw new DiskFullException(directory, e);
            // Intact files must not be discarded because a limit was reached or a permission is missing.
            if (RocksDbErrors.IsDamage(e)) throw new FilesDamagedException(directory, e.Message, e);
            throw new IOException($"'{directory}' cannot be opened: {e.Message}", e);
        }
    }

    static bool IsTable(string path) => path.EndsWith(".sst", StringComparison.Ordinal);
}
