using System.Security.Cryptography;
using System.Text;

namespace ActorCluster.Sql.Schema;

/// <summary>Derives the names of tables and columns, which consist only of lowercase letters, digits and underscores.</summary>
static class SqlNames
{
    /// <summary>PostgreSQL truncates longer names silently.</summary>
    public const int MaxBytes = 63;

    const int HashDigits = 8;

    /// <summary>Converts a name to snake case.</summary>
    public static string Of(string text)
    {
        var name = new StringBuilder();
        var previous = new Rune('_');
        foreach (var rune in text.EnumerateRunes())
        {
            var isWordStart = Rune.IsUpper(rune) && (Rune.IsLower(previous) || Rune.IsDigit(previous));
            if ((isWordStart || !Rune.IsLetterOrDigit(previous)) && Rune.IsLetterOrDigit(rune) && name.Length > 0) name.Append('_');
            if (Rune.IsLetterOrDigit(rune)) name.Append(Rune.ToLowerInvariant(rune).ToString());
            previous = rune;
        }

        return name.Length == 0 ? "unnamed" : name.ToString();
    }

    /// <summary>Returns the first candidate that fits and is free, or else the first one with a hash of what it names.</summary>
    public static string Unique(string[] candidates, string source, int maxBytes, Func<string, bool> isTaken)
    {
        if (Array.Find(candidates, name => Encoding.UTF8.GetByteCount(name) <= maxBytes && !isTaken(name)) is { } free) return free;
        var stem = new StringBuilder();
        var bytes = 1 + HashDigits;
        foreach (var rune in candidates[0].EnumerateRunes().TakeWhile(rune => (bytes += rune.Utf8SequenceLength) <= maxBytes))
            stem.Append(rune.ToString());
        for (var hash = SHA256.HashData(Encoding.UTF8.GetBytes(source)); ; hash = SHA256.HashData(hash))
        {
            var name = $"{stem}_{Convert.ToHexStringLower(hash, 0, HashDigits / 2)}";
            if (!isTaken(name)) return name;
        }
    }

    public static string Quote(string name) => $"\"{name.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";

    /// <summary>Returns whether a text can be part of a string literal or a JSON path without any escaping.</summary>
    public static bool IsPlain(string text) => text.Length > 0 && text.All(c => char.IsAsciiLetterOrDigit(c) || c == '_');
}
