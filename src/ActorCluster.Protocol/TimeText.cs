using System.Globalization;

namespace ActorCluster.Protocol;

/// <summary>Parses the durations that users write in settings.</summary>
static class TimeText
{
    /// <summary>A description of the accepted formats, for error messages.</summary>
    public const string Shape = "a time such as 500ms, 30s, 5m, 1h or 00:00:30";

    /// <summary>Parses "500ms", "30s", "5m", "1h", "30d", and .NET's own formats, such as "00:00:30" and "1.00:00:00".</summary>
    public static bool TryRead(string text, out TimeSpan time)
    {
        // Require a colon, because TimeSpan would parse a bare number as days.
        if (text.Contains(':', StringComparison.Ordinal))
            return TimeSpan.TryParseExact(text, "c", CultureInfo.InvariantCulture, out time) && time >= TimeSpan.Zero;

        time = default;
        var digits = text.AsSpan().TrimEnd("abcdefghijklmnopqrstuvwxyz");
        if (!int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var count)) return false;
        TimeSpan? unit = text[digits.Length..] switch
        {
            "ms" => TimeSpan.FromMilliseconds(1),
            "s" => TimeSpan.FromSeconds(1),
            "m" => TimeSpan.FromMinutes(1),
            "h" => TimeSpan.FromHours(1),
            "d" => TimeSpan.FromDays(1),
            _ => null,
        };
        if (unit is null || count > TimeSpan.MaxValue / unit) return false;
        time = unit.Value * count;
        return true;
    }

    /// <summary>Describes what is expected instead of a text that <see cref="TryRead"/> has rejected.</summary>
    public static string ShapeFor(string text) => IsAmbiguous(text)
        ? $"a time that is not ambiguous: 00:{text.PadLeft(5, '0')} for minutes and seconds, or a number with a unit, such as 30h"
        : Shape;

    /// <summary>.NET reads "5:00" as five hours, and many users mean five minutes.</summary>
    static bool IsAmbiguous(string text) =>
        text.Trim().Split(':') is [var first, var second] && (NumberOf(first), NumberOf(second)) is not ((-1, _) or (_, -1) or (0, 0));

    static int NumberOf(string digits) => int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
