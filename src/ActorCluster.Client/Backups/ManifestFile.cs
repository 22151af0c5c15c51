using System.Text;
using ActorCluster.Protocol.Backup;
using Google.Protobuf;

namespace ActorCluster.Client.Backups;

/// <summary>Reads and encodes the JSON file that describes a backup.</summary>
static class ManifestFile
{
    /// <summary>The format of a manual backup.</summary>
    public const uint Format = 2;

    /// <summary>The format that names no capability level. Releases up to 0.7.0 wrote it for data that release 0.2.0 can restore.</summary>
    public const uint FirstFormat = 1;

    public static string ProgramVersion { get; } = typeof(ManifestFile).Assembly.GetName().Version?.ToString(3) ?? "";

    public static byte[] Encode(BackupManifest manifest) =>
        Encoding.UTF8.GetBytes(new JsonFormatter(JsonFormatter.Settings.Default.WithIndentation()).Format(manifest) + "\n");

    /// <exception cref="BackupException">The file is corrupt, needs another key, or has none of the formats.</exception>
    public static async Task<BackupManifest> ReadAsync(IBackupPlace place, string name, uint[] formats, CancellationToken ct)
    {
        using var content = new MemoryStream();
        try
        {
            await using (var file = await place.OpenAsync(name, ct)) await file.CopyToAsync(content, ct);
            if (ChunkHeader.DescribeMissingKey($"{name} in {place}", content.ToArray()) is { } problem) throw new BackupException(problem);
            content.Position = 0;
            using var reader = new StreamReader(content, Encoding.UTF8);
            var manifest = new JsonParser(JsonParser.Settings.Default.WithIgnoreUnknownFields(true)).Parse<BackupManifest>(reader);
            return formats.Contains(manifest.Format)
                ? manifest
                : throw new BackupException($"the backup has format {manifest.Format}; this version reads {string.Join(" and ", formats)}");
        }
        catch (Exception e) when (IsCorruption(e))
        {
            throw new BackupException($"{name} cannot be read: {e.Message}", e);
        }
    }

    /// <summary>Returns whether the cause of a failed read shows that the file is corrupt.</summary>
    public static bool IsCorruption(Exception? cause) =>
        cause is InvalidProtocolBufferException or InvalidJsonException or InvalidDataException or EndOfStreamException;
}
