using ActorCluster.Raft.Storage;
using ActorCluster.Raft.Storage.Offline;

namespace ActorCluster.Testing;

/// <summary>Reads and damages the data directories of stopped members.</summary>
static class StoppedDisks
{
    /// <summary>Deletes part of a data directory.</summary>
    public static void Lose(this InProcessCluster cluster, int number, string part)
    {
        var path = Path.Combine(cluster.DataDirectory(number), part);
        if (Directory.Exists(path)) Directory.Delete(path, recursive: true);
        else File.Delete(path);
    }

    /// <summary>Deletes a data directory, so that the node restarts with an empty disk.</summary>
    public static void Wipe(this InProcessCluster cluster, int number) => Directory.Delete(cluster.DataDirectory(number), recursive: true);

    /// <summary>Returns the groups that a data directory stores.</summary>
    public static IReadOnlyList<RecoveredGroup> OnDisk(this InProcessCluster cluster, int number)
    {
        using var storage = NodeStorage.Open(OsFileSystem.Instance, cluster.DataDirectory(number));
        return storage.Groups;
    }

    /// <summary>Does what <c>actorctl raft recover --all-groups</c> does.</summary>
    public static void RecoverAlone(this InProcessCluster cluster, int number) => ForcedRecovery.Run(
        OsFileSystem.Instance, cluster.DataDirectory(number), cluster.Nodes[number].Uid, [], "a test lost the others",
        cluster.Builder.Time.GetUtcNow());
}
