namespace ActorCluster.DiskStore;

/// <summary>Specifies what a <see cref="Database"/> is opened for.</summary>
enum DatabaseUse
{
    Ordinary,

    /// <summary>The database exists only for one <see cref="Database.LinkTo"/>. It flushes only for that, and never compacts.</summary>
    Scratch,

    /// <summary>The database writes no file, so it also opens on a full disk.</summary>
    Reading,
}
