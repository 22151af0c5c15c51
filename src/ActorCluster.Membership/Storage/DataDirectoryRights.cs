using ActorCluster.Files;

namespace ActorCluster.Membership.Storage;

/// <summary>Closes a data directory that an operator or an earlier release has left open to other users.</summary>
static class DataDirectoryRights
{
    /// <summary>The entries that a node creates, without the extensions of their temporary files.</summary>
    static readonly string[] Entries =
    [
        "erased", "forming", "identity", "leaving", "lock", "log", "log-end", "reserve", "rows", "running", "scratch", "second-cluster", "snapshots",
        "view",
    ];

    static readonly string[] Extensions = ["", ".new", ".link"];

    /// <returns>The path of an entry that others can still reach, or null.</returns>
    public static string? Restrict(string directory) => PrivateFiles.RestrictExisting(
        directory, name => Entries.Contains(Path.GetFileNameWithoutExtension(name)) && Extensions.Contains(Path.GetExtension(name)));
}
