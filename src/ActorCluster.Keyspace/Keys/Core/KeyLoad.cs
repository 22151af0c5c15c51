using ActorCluster.Keyspace.Rows;
using Google.Protobuf;

namespace ActorCluster.Keyspace;

/// <summary>
/// Loads keys from a snapshot into a new store of the same kind as an existing one. Disposing it discards the store unless the load was completed.
/// </summary>
sealed class KeyLoad(KvStore like) : IDisposable
{
    readonly IRowLoad? _rows = like.Rows?.BeginLoad();
    readonly KvStore _inMemory = new();

    /// <summary>Gets the memory that the loaded keys will keep using, in bytes.</summary>
    public long ResidentBytes => _rows?.ResidentBytes ?? _inMemory.Bytes;

    public void Add(string key, in KvEntry entry)
    {
        if (_rows is null)
        {
            _inMemory.Put(key, entry);
            return;
        }

        _rows.Add(KeyRows.Of(key), KeyRows.ValueOf(entry));
        if (entry.ExpiresMs > 0) _rows.Add(KeyRows.Deadline(entry.ExpiresMs, key), ByteString.Empty);
    }

    /// <exception cref="InvalidDataException">The keys are stored in memory, which cannot load files.</exception>
    public void AddFiles(string directory) =>
        (_rows ?? throw new InvalidDataException("partition snapshot: the keys are in files, but this node stores keys in memory")).AddFiles(
            directory);

    public void Flush() => _rows?.Flush();

    public KvStore Complete() => _rows is null ? _inMemory : new KvStore(_rows.Complete());

    public void Dispose() => _rows?.Dispose();
}
