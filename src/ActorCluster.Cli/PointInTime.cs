using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Client.Backups;
using ActorCluster.Indexes;

namespace ActorCluster.Cli;

/// <summary>Parses the times that options take. It accepts only forms that mean the same instant in every time zone.</summary>
static partial class PointInTime
{
    public const string Description = "a time with a zone, such as 2026-03-01T14:05:00Z or 2026-03-01T15:05+01:00, or an age, such as \"10m ago\"";

    /// <summary>The cluster's clock may be ahead of this machine's.</summary>
    static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <exception cref="FormatException">The text is invalid or ambiguous, or names a time in the future.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now, string option = "--at")
    {
        text = text.Trim();
        if (Age().Match(text) is { Success: true } age)
        {
            var unitSeconds = age.Groups["unit"].Value[0] switch { 's' => 1L, 'm' => 60, 'h' => 3600, _ => 86_400 };
            return now.AddSeconds(-unitSeconds * int.Parse(age.Groups["count"].Value, CultureInfo.InvariantCulture));
        }

        var parsed = TimeLiterals.Time(text);
        if (parsed is null && !TimeLiterals.IsAmbiguous(text))
            throw new FormatException($"{option} '{text}' is not a valid time; expected {Description}");
        if (parsed is not { } time || !Instant().IsMatch(text)) throw new FormatException($"{option} '{text}' is ambiguous; expected {Description}");
        return time <= now + ClockTolerance ? time : throw new FormatException($"{option} '{text}' is in the future; it is now {Format(now)}");
    }

    /// <summary>Returns a time in a form that <see cref="Parse"/> accepts.</summary>
    public static string Format(DateTimeOffset time) => BackupPoint.Format(time);

    /// <summary>Returns a time of a zone, with its offset and as one shell word, in a form that <see cref="Parse"/> accepts.</summary>
    public static string Format(ulong unixMs, TimeZoneInfo zone, bool hasMilliseconds = false)
    {
        var time = TimeZoneInfo.ConvertTime(Calls.DueTimes.Of(unixMs), zone);
        var (fraction, offset) = (hasMilliseconds ? ".fff" : "", time.Offset == TimeSpan.Zero ? "'Z'" : "zzz");
        return time.ToString($"yyyy-MM-dd'T'HH:mm:ss{fraction}{offset}", CultureInfo.InvariantCulture);
    }

    [GeneratedRegex("^(?<count>[0-9]{1,5}) ?(?<unit>s|m|min|h|d|days?)( ago)?$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Age();

    [GeneratedRegex(
        @"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d([.,]\d+)?)? ?(Z|UTC|GMT|\+0000 UTC|[+-]\d\d(:?\d\d)?)$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Instant();
}
