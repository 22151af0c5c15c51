using System.Runtime.InteropServices;
using ActorCluster.Keyspace.Rows;
using RocksDbSharp;

namespace ActorCluster.DiskStore;

/// <summary>
/// Writes sorted rows to a table file, and moves it into a database (https://github.com/facebook/rocksdb/wiki/Creating-and-Ingesting-SST-files).
/// A file that overlaps no other goes directly to the last level, so no compaction writes its rows again.
/// </summary>
sealed class TableFile : IDisposable
{
    const long MaxBytes = 64 * 1024 * 1024;

    static readonly EnvOptions Environment = new();
    static readonly IngestExternalFileOptions Moving = new IngestExternalFileOptions().SetMoveFiles(true);

    readonly nint _writer;

    // RocksDB expects UTF-8, and the binding passes strings in the ANSI code page on Windows.
    readonly nint _path;
    byte[] _value = [];
    int _space;
    long _bytes;

    public TableFile(DbOptions options, string directory)
    {
        _path = Marshal.StringToCoTaskMemUTF8(Path.Combine(directory, "ingested.new"));
        _writer = Native.Instance.rocksdb_sstfilewriter_create(Environment.Handle, options.Handle);
    }

    /// <summary>
    /// Returns whether a row belongs in this file. Each kind of row, which is the first byte of its key, gets its own files. The rows of a snapshot
    /// arrive in order only within their kind, so files with several kinds would overlap.
    /// </summary>
    public bool Takes(in Row row) => _bytes == 0 || (_bytes < MaxBytes && SpaceOf(row) == _space);

    public void Add(in Row row)
    {
        if (_bytes == 0) Native.Instance.rocksdb_sstfilewriter_open(_writer, _path);
        if (_value.Length < Math.Max(1, row.Value.Length)) _value = new byte[(2 * row.Value.Length) + 1];
        row.Value.CopyTo(_value, 0);
        Native.Instance.rocksdb_sstfilewriter_put(_writer, row.Key, (nuint)row.Key.Length, _value, (nuint)row.Value.Length);
        _space = SpaceOf(row);
        _bytes += row.Key.Length + row.Value.Length + 1;
    }

    public void MoveInto(RocksDb database)
    {
        Native.Instance.rocksdb_sstfilewriter_finish(_writer);
        nint[] paths = [_path];
        Native.Instance.rocksdb_ingest_external_file(database.Handle, paths, (nuint)paths.Length, Moving.Handle);
    }

    public void Dispose()
    {
        Native.Instance.rocksdb_sstfilewriter_destroy(_writer);
        Marshal.FreeCoTaskMem(_path);
    }

    static int SpaceOf(in Row row) => row.Key is [var first, ..] ? first : -1;
}
