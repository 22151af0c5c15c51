using ActorCluster.Cli.S3;
using ActorCluster.Client.Backups;

namespace ActorCluster.Cli;

/// <summary>Resolves the location of a backup from a command-line argument.</summary>
static class BackupPlaces
{
    public const string Description =
        "a folder, or s3://BUCKET/FOLDER (credentials, region and endpoint as for the AWS CLI: AWS_ACCESS_KEY_ID, AWS_ENDPOINT_URL_S3, ...)";

    /// <exception cref="ArgumentException">The URL is invalid.</exception>
    public static IBackupPlace Open(string place, Func<string, string?> environment) =>
        place.StartsWith(S3Place.Scheme, StringComparison.OrdinalIgnoreCase) ? new S3Place(place, environment) : new BackupFolder(place);
}
