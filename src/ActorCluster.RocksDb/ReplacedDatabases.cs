using System.Collections.Concurrent;

namespace ActorCluster.DiskStore;

/// <summary>The databases that their stores no longer use. Their files are deleted when their last view is released. Thread-safe.</summary>
sealed class ReplacedDatabases
{
    readonly ConcurrentDictionary<Database, bool> _databases = new();

    /// <summary>Makes a stopping node wait for a deletion that is in progress.</summary>
    readonly Lock _closing = new();

    public void Add(Database database) => _databases[database] = true;

    /// <summary>Closes the databases that have no views. Deleting files takes time, so a replica's actor must not call it.</summary>
    /// <returns>Whether all were closed.</returns>
    public bool TryClose()
    {
        lock (_closing)
        {
            foreach (var (database, _) in _databases)
            {
                database.Dispose();
                if (database.IsClosed) _databases.TryRemove(database, out _);
            }

            return _databases.IsEmpty;
        }
    }
}
