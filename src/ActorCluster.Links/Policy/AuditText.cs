using System.Globalization;

namespace ActorCluster.Links.Access;

/// <summary>Formats the values of a request for the audit log.</summary>
static class AuditText
{
    static readonly ulong LastMs = (ulong)DateTimeOffset.MaxValue.ToUnixTimeMilliseconds();

    /// <summary>Keeps the milliseconds, without which <c>--at</c> would select the previous point of a backup.</summary>
    public static string TimeOf(ulong unixMs) => DateTimeOffset.FromUnixTimeMilliseconds((long)Math.Min(unixMs, LastMs))
        .ToString("yyyy-MM-dd'T'HH:mm:ss.fff'Z'", CultureInfo.InvariantCulture);

    public static string Shorten(string text, int maxLength) =>
        text.Length <= maxLength ? text : $"{text[..(char.IsHighSurrogate(text[maxLength - 1]) ? maxLength - 1 : maxLength)]}...";
}
