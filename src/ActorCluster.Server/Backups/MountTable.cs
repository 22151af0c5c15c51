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

        return FindDoubt([.. FoldersUpFrom(folder)]);
    }

    /// <summary>Returns why a folder may only appear to be unused, or null.</summary>
    /// <param name="path">The folder and all folders above it, up to the root. On Windows, the root is a drive or a share.</param>
    public string? FindDoubt(IReadOnlyList<string> path)
    {
        // Directory.Exists also returns false for a volume that is disconnected or stale, although the system may still list it as mounted.
        var absent = path.TakeWhile(folder => !Directory.Exists(folder)).ToList();
        if (absent.Find(folder => folder == path[^1] || Mounted.Contains(folder) || IsLink(folder)) is { } lost)
            return $"{lost} is not accessible, so it may hold a backup; connect or mount its volume";

        // A mount point without its volume is an empty folder, and a container without it has no such folder at all.
        var nearest = path[absent.Count];
        var isOnVolume = path is [_, not "/" and var above, ..] && Mounted.Contains(above);
        var mayLackVolume = nearest == "/" || !Directory.EnumerateFileSystemEntries(nearest).Any();
        return isOnVolume || absent.Count == 0 || !mayLackVolume
            ? null
            : $"{path[0]} does not exist, and its volume seems to be missing; mount it, or create the folder if no cluster has used it yet";
    }

    /// <summary>Returns why a folder may be lost together with this machine, or null. An empty mount point without its volume is one.</summary>
    public string? FindLocalVolume(string folder, string? dataDirectory)
    {
        var volume = VolumeOf(folder);
        if (dataDirectory is not null && volume == VolumeOf(dataDirectory)) return "the volume of the data directory";
        return volume == "/" ? "the root volume" : null;
    }

    static IEnumerable<string> FoldersUpFrom(string fullPath)
    {
        for (var folder = fullPath; folder is not null; folder = Path.GetDirectoryName(folder)) yield return folder;
    }

    static bool IsLink(string path) => new FileInfo(path).LinkTarget is not null;

    string? VolumeOf(string fullPath) => Mounted
        .Where(point => $"{fullPath}/".StartsWith(Path.EndsInDirectorySeparator(point) ? point : $"{point}/", StringComparison.Ordinal))
        .MaxBy(point => point.Length);
}
