using ActorCluster.Keyspace.Rows;
using ActorCluster.Protocol;
using ActorCluster.Raft.Storage;

namespace ActorCluster.Features;

/// <summary>A storage engine that keeps the rows of partitions in files.</summary>
interface IRowEngine
{
    /// <summary>Returns why the engine cannot run in this process, or null if it can.</summary>
    string? Check();

    /// <summary>Returns why the engine cannot share files on the file system of an existing file, or null if it can.</summary>
    string? CheckLinks(string file) => null;

    /// <summary>Opens the row files of one node.</summary>
    /// <param name="directory">A directory for the engine alone, on the same disk as the snapshots.</param>
    /// <param name="cacheBytes">The size of the read cache.</param>
    /// <param name="damaged">Called, on any thread, when a file of a group cannot be read.</param>
    IRowStoreFactory Open(string directory, long cacheBytes, Action<GroupId, FilesDamagedException> damaged);
}

/// <summary>Creates the row stores of one node, and closes their files when it is disposed.</summary>
interface IRowStoreFactory : IDisposable
{
    /// <summary>Creates an empty store for a replica of a group.</summary>
    IRowStore NewStore(GroupId group);

    /// <summary>Verifies a folder of a snapshot by the engine's own checksums.</summary>
    /// <exception cref="FilesDamagedException">A file is corrupt or missing.</exception>
    void Verify(string folder);

    /// <summary>Deletes the files that stores have replaced and that are no longer being read. It may block.</summary>
    /// <returns>False if views still hold some of them.</returns>
    bool TryCloseReplacedFiles() => true;
}
