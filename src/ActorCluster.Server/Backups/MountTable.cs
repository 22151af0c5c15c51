namespace ActorCluster;

/// <summary>The mount points of this machine. They distinguish an unused backup folder from one whose volume is missing.</summary>
/// <param name="Mounted">The folders at which a volume is mounted.</param>
/// <param name="Expected">The folders at which <c>/etc/fstab</c> mounts one.</param>
sealed record MountTable(IReadOnlyList<string> Mounted, IReadOnlyList<string> Expected)
{
    const string Fstab = "/etc/fstab";

    public static MountTable Read() =>
        new([.. DriveInfo.GetDrives().Select(drive => drive.Name)], MountPointsIn(File.Exists(Fstab) ? File.ReadLines(Fstab) : []));

    public static List<string> MountPointsIn(IEnumerable<string> fstab) =>
    [
        .. fstab.Select(line => line.Split([' ', '\t'], StringSplitOptions.RemoveEmptyEntries))
            .Where(fields => fields is [[not '#', ..], ['/', _, ..], ..])
            .Select(fields => fields[1].Replace(@"\040", " ", StringComparison.Ordinal).TrimEnd('/')),
    ];

    /// <summary>Returns why a folder without a backup may only appear to be unused, or null.</summary>
    public string? FindDoubt(string fullPath)
    {
        var folder = Path.TrimEndingDirectorySeparator(fullPath);
        if (Expected.Except(Mounted).FirstOrDefault(point => $"{folder}/".StartsWith($"{point}/", StringComparison.Ordinal)) is { } missing)
            return $"{Fstab} lists {missing}, which is not mounted; mount it";

        // Directly within a mounted volume, nothing can be hidden. The root is always mounted.
        var isOnVolume = Path.GetDirectoryName(folder) is { } parent and not "/" && Mounted.Contains(parent);
        return isOnVolume || Directory.Exists(folder)
            ? null
            : $"{folder} does not exist; mount its volume, or create the folder if this is the first cluster that uses it";
    }
}
