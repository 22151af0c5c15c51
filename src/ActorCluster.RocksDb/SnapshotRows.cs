using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

namespace ActorCluster.DiskStore;

/// <summary>A point-in-time view of a store's rows that is flushed to its database and then linked into a snapshot's files.</summary>
sealed class SnapshotRows(DiskRows disk, GroupId group, Database? database, RowLayers layers) : LayeredView(layers), IRowFiles
{
    /// <summary>The target database, which is created if there is none.</summary>
    public Database? Database { get; private set; } = database;

    /// <summary>A view of the database with all the rows, or null until they have all been written.</summary>
    public DatabaseView? Files { get; private set; }

    /// <summary>Gets the estimated size of the rows.</summary>
    public required long LiveBytes { get; init; }

    /// <summary>Gets whether to write all rows to a new database, which then has no dead rows.</summary>
    public bool Rewrites { get; init; }

    /// <summary>Gets whether the snapshot must fail if the disk has no space for that.</summary>
    public bool MustRewrite { get; init; }

    /// <summary>Gets whether <see cref="Database"/> is such a new one.</summary>
    public bool IsRewritten { get; private set; }

    public void Save(string directory)
    {
        if (!Rewrites || !TryRewrite()) Merge();
        Files = new DatabaseView(Database!);
        Database!.LinkTo(directory);
        FileSizes.SaveLiveBytes(directory, IsRewritten && Files.Sizes is { } exact ? exact.Bytes : LiveBytes);
    }

    bool TryRewrite()
    {
        var rewritten = disk.MakeDatabase(group);
        try
        {
            rewritten.Ingest(Layers.ReadUncached([], null));
            (Database, IsRewritten) = (rewritten, true);
            return true;
        }
        catch (DiskFullException) when (!MustRewrite)
        {
            return false; // The changes alone may still fit.
        }
        finally
        {
            if (!IsRewritten) rewritten.Dispose();
        }
    }

    void Merge()
    {
        if (Database is { IsReadOnly: true } closed)
        {
            // What it did not flush is still in the layers. Its views keep it open for as long as they are read.
            Database = closed.Reopen();
            closed.Dispose();
        }

        Database ??= disk.MakeDatabase(group);
        Layers.WriteTo(Database);
    }
}
