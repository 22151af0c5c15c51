using ActorCluster.Client.Backups;

namespace ActorCluster;

/// <summary>Resolves the settings <see cref="ActorClusterOptions.BackupTo"/> and <see cref="ActorClusterOptions.BackupKey"/>.</summary>
static class BackupTarget
{
    /// <exception cref="ArgumentException">The URL is invalid, or its package is missing.</exception>
    /// <exception cref="BackupException">The key file is invalid.</exception>
    public static IArchivePlace Open(string setting, string? keyFile) =>
        string.IsNullOrEmpty(keyFile) ? Open(setting) : Open(setting).WithKey(keyFile);

    /// <summary>Returns what is wrong with the key file of a node that has a continuous backup, or null.</summary>
    public static OptionProblem? CheckKey(ActorClusterOptions options) =>
        options is { BackupTo.Length: > 0, BackupKey: { Length: > 0 } path } && BackupKeys.FindProblem(path, out _) is { } problem
            ? new(nameof(options.BackupKey), path, $"{BackupKeys.Allowed} ({problem})")
            : null;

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

    static IArchivePlace Open(string setting) => CloudPlaces.IsCloud(setting)
        ? CloudPlaces.Open(setting, Environment.GetEnvironmentVariable)
        : new BackupFolder(Path.GetFullPath(setting));

    static string? FindMistake(string setting) => BackupLocations.FindMistake(setting) is { } mistake
        ? $"a folder, the URL of a cloud location, or nothing for no backup ({mistake})"
        : null;

    static string FolderOf(string path) => Path.TrimEndingDirectorySeparator(Path.GetFullPath(path)) + Path.DirectorySeparatorChar;
}
