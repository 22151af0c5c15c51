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

        // A mount point without its volume is an empty folder, and a container without it has no such folder at all.
        var nearest = new DirectoryInfo(folder);
        while (!nearest.Exists && nearest.Parent is { } parent) nearest = parent;
        var isOnVolume = Path.GetDirectoryName(folder) is { } above and not "/" && Mounted.Contains(above);
        var mayLackVolume = nearest.FullName == "/" || (nearest.Exists && !nearest.EnumerateFileSystemInfos().Any());
        return isOnVolume || Directory.Exists(folder) || !mayLackVolume
            ? null
            : $"{folder} does not exist, and its volume seems to be missing; mount it, or create the folder if no cluster has used it yet";
    }

    /// <summary>Returns why a folder may be lost together with this machine, or null. An empty mount point without its volume is one.</summary>
    public string? FindLocalVolume(string folder, string? dataDirectory)
    {
        var volume = VolumeOf(folder);
        if (dataDirectory is not null && volume == VolumeOf(dataDirectory)) return "the volume of the data directory";
        return volume == "/" ? "the root volume" : null;
    }

    string? VolumeOf(string fullPath) => Mounted
        .Where(point => $"{fullPath}/".StartsWith(Path.EndsInDirectorySeparator(point) ? point : $"{point}/", StringComparison.Ordinal))
        .MaxBy(point => point.Length);
}
