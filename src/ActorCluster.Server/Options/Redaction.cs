namespace ActorCluster;

/// <summary>Keeps secrets that were entered in the wrong place out of error messages, which end up in logs.</summary>
static class Redaction
{
    const int ShortestSecret = 16;
    const int LongestExtension = 8;

    /// <summary>Returns whether a setting that names a file with a secret appears to contain the secret itself.</summary>
    public static bool MayBeSecret(string field, string value) => field
        is nameof(ActorClusterOptions.ClusterSecret) or nameof(ActorClusterOptions.IssuerClientSecret)
        or nameof(ActorClusterOptions.DynamoDbKeys) or nameof(ActorClusterOptions.TlsKey) or nameof(ActorClusterOptions.BackupKey)
        && value.Length >= ShortestSecret
        && !Path.Exists(value)
        && Path.GetExtension(value).Length is 0 or > LongestExtension
        && !(Path.GetDirectoryName(value) is { Length: > 1 } directory && Directory.Exists(directory));

    /// <summary>Replaces the user name and password in a URL.</summary>
    public static string WithoutUserInfo(string text) =>
        text.IndexOf("://", StringComparison.Ordinal) is var scheme and >= 0 && text.LastIndexOf('@') is var at && at > scheme
            ? $"{text[..scheme]}://***{text[at..]}"
            : text;
}
