using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Keyspace;

/// <summary>A range of keys in ordinal order.</summary>
/// <param name="Low">The inclusive lower bound.</param>
/// <param name="High">The exclusive upper bound, or null if unbounded.</param>
readonly record struct KeyRange(string Low, string? High)
{
    public bool IsEmpty => High is not null && string.CompareOrdinal(Low, High) >= 0;

    /// <summary>Returns the intersection of a request's prefix and bounds.</summary>
    public static KeyRange Of(KvRange? range)
    {
        if (range is null) return new KeyRange("", null);
        var all = new KeyRange(range.Prefix, EndOf(range.Prefix)).From(range.From);
        return range.To.Length > 0 ? all.Until(range.To) : all;
    }

    public bool Contains(string key) => string.CompareOrdinal(key, Low) >= 0 && (High is null || string.CompareOrdinal(key, High) < 0);

    /// <summary>Returns the range without the keys below a key.</summary>
    public KeyRange From(string key) => string.CompareOrdinal(key, Low) > 0 ? this with { Low = key } : this;

    /// <summary>Returns the range without a key and those above it.</summary>
    public KeyRange Until(string key) => High is null || string.CompareOrdinal(key, High) < 0 ? this with { High = key } : this;

    /// <summary>Returns the part of the range that remains after a key in the scan direction.</summary>
    public KeyRange After(string key, bool backwards) => backwards ? Until(key) : From(key + '\0');

    /// <summary>Returns the smallest string above all strings with a prefix, or null if there is none.</summary>
    static string? EndOf(string prefix)
    {
        var rest = prefix.TrimEnd(char.MaxValue);
        return rest.Length == 0 ? null : rest[..^1] + (char)(rest[^1] + 1);
    }
}
