using ActorCluster.Client.Backups;

namespace ActorCluster;

/// <summary>Resolves the setting <see cref="ActorClusterOptions.BackupTo"/>.</summary>
static class BackupTarget
{
    /// <exception cref="ArgumentException">The URL is invalid, or its package is missing.</exception>
    public static IArchivePlace Open(string setting) => CloudPlaces.IsCloud(setting)
        ? CloudPlaces.Open(setting, Environment.GetEnvironmentVariable)
        : new BackupFolder(Path.GetFullPath(setting));

    /// <summary>Returns what is wrong with the setting, or null.</summary>
    public static OptionProblem? Check(ActorClusterOptions options)
    {
        if (options.BackupTo is not { Length: > 0 } setting) return null;
        var shown = CloudPlaces.WithoutSecrets(setting);
        if (FindMistake(setting) is { } mistake) return new(nameof(options.BackupTo), shown, mistake);
        try
        {
            (Open(setting) as IDisposable)?.Dispose();
            var isInData = !CloudPlaces.IsCloud(setting) && !string.IsNullOrEmpty(options.DataDirectory)
                && FolderOf(setting).StartsWith(FolderOf(options.DataDirectory), StringComparison.Ordinal);
            return isInData ? new(nameof(options.BackupTo), shown, "a folder outside the data directory, on other storage") : null;
        }
        catch (ArgumentException e)
        {
            return new(nameof(options.BackupTo), shown, $"a folder or the URL of a cloud location ({e.Message})");
        }
    }

    static string? FindMistake(string setting) => BackupLocations.FindMistake(setting) is { } mistake
        ? $"a folder, the URL of a cloud location, or nothing for no backup ({mistake})"
        : null;

    static string FolderOf(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;
}
