using System.Buffers;
using System.Globalization;

namespace ActorCluster.Protocol;

/// <summary>
/// Builds and parses lease ids. An id is the prefix of the lease's keys followed by a number, so every API can tell from the id alone which keys the
/// lease can delete and whether a token may write them. This form is part of the storage format and must never change.
/// </summary>
static class LeaseIds
{
    /// <summary>The key whose partition stores all leases. The key itself is an ordinary key.</summary>
    public const string Home = "leases";

    /// <summary>The number of hexadecimal digits in an id's number.</summary>
    public const int Digits = 24;

    static readonly SearchValues<char> Hexadecimal = SearchValues.Create("0123456789abcdef");

    /// <summary>The hash of <see cref="Home"/>.</summary>
    public static ulong HomeHash { get; } = StableHash.Of(Home);

    /// <summary>Returns the id of the lease that a log entry grants.</summary>
    /// <param name="prefix">The prefix of the lease's keys.</param>
    /// <param name="timeMs">The entry's time, which distinguishes the id from those of a cluster whose backup was restored into this one.</param>
    /// <param name="index">The entry's log index. It keeps increasing through splits and merges, so a cluster never issues an id twice.</param>
    public static string Of(string prefix, ulong timeMs, ulong index) =>
        string.Create(CultureInfo.InvariantCulture, $"{prefix}{timeMs:x12}{index:x12}");

    /// <summary>Returns whether a string has the form of a lease id.</summary>
    public static bool IsId(string text) => text.Length >= Digits && !text.AsSpan(text.Length - Digits).ContainsAnyExcept(Hexadecimal);

    /// <summary>
    /// Returns the prefix of a lease's keys. For an invalid id, it returns the empty prefix, which requires permission for all keys.
    /// </summary>
    public static string PrefixOf(string id) => IsId(id) ? id[..^Digits] : "";
}
