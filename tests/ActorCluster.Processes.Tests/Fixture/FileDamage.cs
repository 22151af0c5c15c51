using System.Text.RegularExpressions;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Damage to one file in the data directory of a stopped node.</summary>
sealed partial class FileDamage(string path, string kind, byte[] sound, string description)
{
    const int Ways = 4;

    /// <summary>Gets whether a node may refuse to start. Other nodes can replace anything but its identity and its log.</summary>
    public bool MayPreventStart => !kind.StartsWith("snapshots", StringComparison.Ordinal);

    /// <summary>Reads one file of each kind, for a later <see cref="Inflict"/>.</summary>
    public static Dictionary<string, byte[]> ReadKinds(string directory) =>
        FilesByKind(directory).ToDictionary(files => files.Key, files => File.ReadAllBytes(files.Last()));

    /// <summary>Flips a bit of a file, truncates it, deletes it or puts back an older one. Consecutive seeds reach every combination.</summary>
    public static FileDamage Inflict(string directory, Dictionary<string, byte[]> older, int seed)
    {
        var (kinds, random) = (FilesByKind(directory), new Random(seed));
        var files = kinds[seed % kinds.Count];
        var path = files.ElementAt(random.Next(files.Count()));
        var bytes = File.ReadAllBytes(path);

        // The end of a preallocated file is unused.
        var offset = random.Next(bytes.AsSpan().LastIndexOfAnyExcept((byte)0) + 1);
        var (damaged, description) = (((seed % kinds.Count) + (seed / kinds.Count)) % Ways) switch
        {
            0 when bytes.Length > 0 => ([.. bytes[..offset], (byte)(bytes[offset] ^ (1 << random.Next(8))), .. bytes[(offset + 1)..]],
                $"a flipped bit at {offset}"),
            1 => (bytes[..offset], $"truncated at {offset}"),
            2 when older.TryGetValue(files.Key, out var copy) => (copy, "an older copy"),
            _ => (default(byte[]), "deleted"),
        };
        if (damaged is null) File.Delete(path);
        else File.WriteAllBytes(path, damaged);
        return new FileDamage(path, files.Key, bytes, description);
    }

    public void Undo() => File.WriteAllBytes(path, sound);

    public override string ToString() => $"{kind}: {description}";

    /// <summary>Groups the files whose paths differ only in their numbers, so that a new kind of file is covered too. Row files come first.</summary>
    static List<IGrouping<string, string>> FilesByKind(string directory) =>
    [
        .. Directory.GetFiles(directory, "*", SearchOption.AllDirectories).Where(path => !IsQuarantined(path)).Order(StringComparer.Ordinal)
            .GroupBy(path => Numbers().Replace(Path.GetRelativePath(directory, path), "N"))
            .Where(files => !files.Key.StartsWith("rows", StringComparison.Ordinal)) // A start deletes these without reading them.
            .OrderByDescending(files => files.Key.Count(character => character == Path.DirectorySeparatorChar))
            .ThenBy(files => files.Key, StringComparer.Ordinal),
    ];

    /// <summary>Returns whether a file is only kept as evidence of earlier damage.</summary>
    static bool IsQuarantined(string path) => path.EndsWith(".damaged", StringComparison.Ordinal)
        || (path.IndexOf(".files", StringComparison.Ordinal) is > 0 and var end && !File.Exists(path[..end]));

    [GeneratedRegex("[0-9][0-9a-f]*")]
    private static partial Regex Numbers();
}
