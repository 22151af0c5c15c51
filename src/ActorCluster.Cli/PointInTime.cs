using System.Globalization;
using ActorCluster.Client.Backups;
using ActorCluster.Web.Input;

namespace ActorCluster.Cli;

/// <summary>Parses the times that options take. It accepts only forms that mean the same instant in every time zone.</summary>
static class PointInTime
{
    public const string Description = ZonedTime.Description;

    /// <summary>The cluster's clock may be ahead of this machine's.</summary>
    static readonly TimeSpan ClockTolerance = TimeSpan.FromMinutes(1);

    /// <exception cref="FormatException">The text is invalid or ambiguous, or names a time in the future.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now, string option = "--at")
    {
        var time = ZonedTime.Parse(text, now, option);
        return time <= now + ClockTolerance
            ? time
            : throw new FormatException($"{option} '{text.Trim()}' is in the future; it is now {Format(now)}");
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
}
