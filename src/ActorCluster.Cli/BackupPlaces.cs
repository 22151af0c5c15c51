using System.CommandLine;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cli;

/// <summary>Resolves the location of a backup and its key file from the command line.</summary>
sealed class BackupPlaces(ActorCtl ctl)
{
    public const string Description = "a folder, s3://BUCKET/FOLDER or https://ACCOUNT.blob.core.windows.net/CONTAINER/FOLDER "
        + "(with the default credentials of AWS or Azure)";

    /// <summary>A profile would hide a variable with the cluster's prefix, and a backup would then be taken without encryption.</summary>
    const string KeyVariable = "ACTORCTL_BACKUP_KEY";

    /// <summary>Gets the option that every command with a location has.</summary>
    public Option<string> Key { get; } = new("--backup-key")
    {
        Description = $"file with the keys of an encrypted backup (default: {KeyVariable})",
        HelpName = "FILE",
    };

    /// <summary>Opens a location. An empty path of a key file is an error, because it may come from an unset shell variable.</summary>
    /// <exception cref="ArgumentException">The URL is invalid.</exception>
    /// <exception cref="BackupException">The key file is invalid.</exception>
    public IArchivePlace Open(string location, ParseResult parsed)
    {
        IArchivePlace place = CloudPlaces.IsCloud(location) ? CloudPlaces.Open(location, ctl.VariableOf) : new BackupFolder(location);
        return (parsed.GetValue(Key) ?? ctl.VariableOf(KeyVariable)) is { } keyFile ? place.WithKey(keyFile) : place;
    }

    /// <summary>Opens the location of a new backup. An existing backup can be read wherever it is.</summary>
    /// <exception cref="ArgumentException">The location is invalid.</exception>
    public IArchivePlace OpenNew(string location, ParseResult parsed) => BackupLocations.FindMistake(location) is { } mistake
        ? throw new ArgumentException($"'{CloudPlaces.WithoutSecrets(location)}' is not a folder or the URL of a cloud location: {mistake}")
        : Open(location, parsed);
}
