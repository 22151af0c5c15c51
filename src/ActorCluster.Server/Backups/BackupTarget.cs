using ActorCluster.Client.Backups;
using ActorCluster.Features;
using ActorCluster.Raft.Storage;

namespace ActorCluster;

/// <summary>Resolves the setting <see cref="ActorClusterOptions.BackupTo"/>.</summary>
static class BackupTarget
{
    /// <exception cref="ArgumentException">The URL is invalid, or no installed package has its scheme.</exception>
    public static IArchivePlace Open(string setting) => IsUrl(setting)
        ? OptionalPackage.InstalledFeatures.Select(feature => feature.OpenBackupPlace(setting)).FirstOrDefault(place => place is not null)
            ?? throw new ArgumentException("the application references no backup package for this scheme")
        : new BackupFolder(Path.GetFullPath(setting)) { SyncDirectory = OsFileSystem.Instance.SyncDirectory };

    /// <summary>Returns what is wrong with the setting, or null.</summary>
    public static OptionProblem? Check(ActorClusterOptions options)
    {
        if (options.BackupTo is not { Length: > 0 } setting) return null;
        var shown = setting.Split('?')[0]; // A query may hold a signature.
        try
        {
            (Open(setting) as IDisposable)?.Dispose();
            var isInData = !IsUrl(setting) && !string.IsNullOrEmpty(options.DataDirectory)
                && FolderOf(setting).StartsWith(FolderOf(options.DataDirectory), StringComparison.Ordinal);
            return isInData ? new(nameof(options.BackupTo), shown, "a folder outside the data directory, on other storage") : null;
        }
        catch (ArgumentException e)
        {
            return new(nameof(options.BackupTo), shown, $"a folder or the URL of a cloud location ({e.Message})");
        }
    }

    static bool IsUrl(string setting) => setting.Contains("://", StringComparison.Ordinal);

    static string FolderOf(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;
}
