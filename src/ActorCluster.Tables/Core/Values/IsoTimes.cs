using System.Globalization;

namespace ActorCluster.Tables.Values;

/// <summary>Parses the ISO 8601 times that System.Text.Json reads, without regard to the time zone of this process.</summary>
static class IsoTimes
{
    /// <summary>The format of a date and time of day with all digits, whose texts sort like their times.</summary>
    public const string FixedFormat = "yyyy'-'MM'-'dd'T'HH':'mm':'ss'.'fffffff";

    /// <summary>The length of a text in <see cref="FixedFormat"/>.</summary>
    public const int FixedLength = 27;

    const int DateLength = 10;

    static readonly string[] ClockFormats = ["yyyy-MM-dd'T'HH:mm:ss.FFFFFFF", "yyyy-MM-dd'T'HH:mm", "yyyy-MM-dd"];
    static readonly string[] OffsetFormats = [@"hh\:mm", "hh"];

    /// <summary>Returns the date and time of day as written, and the offset if there is one. Returns null if the text is not a time.</summary>
    public static (DateTime Clock, TimeSpan? Offset)? Parse(ReadOnlySpan<char> text)
    {
        if (text.Length < DateLength) return null;
        var end = text[DateLength..].IndexOfAny('Z', '+', '-') is var at and >= 0 ? DateLength + at : text.Length;
        var kept = Math.Min(end, FixedLength); // Further digits are fractions of a tick.
        if (text[kept..end].ContainsAnyExceptInRange('0', '9')
            || !DateTime.TryParseExact(text[..kept], ClockFormats, CultureInfo.InvariantCulture, DateTimeStyles.None, out var clock))
            return null;
        return text[end..] switch
        {
            [] => (clock, null),
            ['Z'] => (clock, TimeSpan.Zero),
            [not 'Z' and var sign, .. var rest] when TimeSpan.TryParseExact(rest, OffsetFormats, CultureInfo.InvariantCulture, out var offset) =>
                (clock, sign == '-' ? -offset : offset),
            _ => null,
        };
    }
}
