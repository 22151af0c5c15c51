namespace ActorCluster;

/// <summary>Matches a name against the settings regardless of case, separators and small typing errors.</summary>
static class SettingNames
{
    /// <summary>Names shorter than this may differ in one character, and longer names in two.</summary>
    const int LongName = 8;

    /// <summary>Returns the setting whose field or option has the name, apart from case and separators, or null.</summary>
    public static ActorClusterSetting? Find(string name) =>
        ActorClusterSettings.All.FirstOrDefault(setting => NamesOf(setting).Contains(Normalize(name), StringComparer.Ordinal));

    /// <summary>Returns the setting that the name misspells, abbreviates or used to be, or null.</summary>
    public static ActorClusterSetting? Suggest(string name) => Find(name)
        ?? ReplacementOf(name)
        ?? ActorClusterSettings.All.FirstOrDefault(setting => NamesOf(setting).Any(known => IsSimilar(name, known)))
        ?? ActorClusterSettings.All.FirstOrDefault(setting => Normalize(name) is { Length: >= 6 } start
            && NamesOf(setting).Any(known => known.StartsWith(start, StringComparison.Ordinal)));

    public static bool IsSimilar(string name, string known)
    {
        var (given, expected) = (Normalize(name), Normalize(known));
        return IsWithin(given, expected, expected.Length < LongName ? 1 : 2);
    }

    /// <summary>Without a suggestion, an unknown variable is only a warning, and the node would start without the API that it enables.</summary>
    static ActorClusterSetting? ReplacementOf(string name) => Normalize(name) switch
    {
        "OLDERKEYS" => Find(nameof(ActorClusterOptions.LegacyKeyValueApi)),
        "OLDERRAFT" => Find(nameof(ActorClusterOptions.LegacyRaftApi)),
        "OLDERTABLES" => Find(nameof(ActorClusterOptions.LegacyTableApi)),
        _ => null,
    };

    /// <summary>Returns whether that many insertions, deletions, replacements or transpositions turn one text into the other.</summary>
    static bool IsWithin(ReadOnlySpan<char> a, ReadOnlySpan<char> b, int edits)
    {
        var common = a.CommonPrefixLength(b);
        a = a[common..];
        b = b[common..];
        if (a.IsEmpty || b.IsEmpty) return a.Length + b.Length <= edits;
        if (edits-- == 0) return false;
        return IsWithin(a[1..], b, edits) || IsWithin(a, b[1..], edits) || IsWithin(a[1..], b[1..], edits)
            || (a.Length > 1 && b.Length > 1 && a[0] == b[1] && a[1] == b[0] && IsWithin(a[2..], b[2..], edits));
    }

    static string[] NamesOf(ActorClusterSetting setting) => [Normalize(setting.Field), Normalize(setting.Option)];

    static string Normalize(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToUpperInvariant();
}
