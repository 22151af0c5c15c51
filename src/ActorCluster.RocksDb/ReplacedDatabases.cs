namespace ActorCluster.DiskStore;

/// <summary>The databases that their stores no longer use. Their files are deleted when their last view is released. Thread-safe.</summary>
sealed class ReplacedDatabases
{
    const long CollectionIntervalMs = 30_000;

    readonly Lock _gate = new();
    readonly List<Database> _databases = [];
    long _nextCollectionMs;

    public void Add(Database database)
    {
        lock (_gate) _databases.Add(database);
    }

    /// <summary>Closes the databases that have no views. Deleting files takes time, so a replica's actor must not call it.</summary>
    public void Close()
    {
        Database[] databases;
        lock (_gate) databases = [.. _databases];
        foreach (var database in databases) database.Dispose();
        lock (_gate)
        {
            _databases.RemoveAll(database => database.IsClosed);
            if (!Array.Exists(databases, database => !database.IsClosed) || Environment.TickCount64 < _nextCollectionMs) return;
            _nextCollectionMs = Environment.TickCount64 + CollectionIntervalMs;
        }

        // Views that several readers share are left to the garbage collector, which an idle process never runs.
        GC.Collect(GC.MaxGeneration, GCCollectionMode.Forced, blocking: false);
    }
}
