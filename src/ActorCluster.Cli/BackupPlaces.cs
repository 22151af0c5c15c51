using ActorCluster.Client.Backups;

namespace ActorCluster.Cli;

/// <summary>Resolves the location of a backup from a command-line argument.</summary>
static class BackupPlaces
{
    public const string Description = "a folder, s3://BUCKET/FOLDER or https://ACCOUNT.blob.core.windows.net/CONTAINER/FOLDER "
        + "(with the default credentials of AWS or Azure)";

    /// <exception cref="ArgumentException">The URL is invalid.</exception>
    public static IBackupPlace Open(string place, Func<string, string?> environment) =>
        CloudPlaces.IsCloud(place) ? CloudPlaces.Open(place, environment) : new BackupFolder(place);

    /// <summary>Opens the location of a new backup. An existing backup can be read wherever it is.</summary>
    /// <exception cref="ArgumentException">The location is invalid.</exception>
    public static IBackupPlace OpenNew(string place, Func<string, string?> environment) => BackupLocations.FindMistake(place) is { } mistake
        ? throw new ArgumentException($"'{CloudPlaces.WithoutSecrets(place)}' is not a folder or the URL of a cloud location: {mistake}")
        : Open(place, environment);
}
