using ActorCluster.Calls;
using ActorCluster.Protocol.Grains;
using Cronos;
using TimeZoneConverter;

namespace ActorCluster.Grains.Model;

/// <summary>Computes the due times of repeating reminders. The class is pure, except that it depends on the machine's time zone data.</summary>
static class Schedules
{
    /// <summary>Validates a cron schedule. Returns the error, or null if the schedule is valid.</summary>
    /// <param name="cron">The cron expression, with five fields or, including seconds, six.</param>
    /// <param name="timeZone">An IANA or Windows time zone name, or an empty string for UTC.</param>
    public static string? Check(string cron, string timeZone)
    {
        if (!CronExpression.TryParse(cron, FormatOf(cron), out _))
            return $"cron '{cron}' is not a valid expression; expected five fields (minute, hour, day of month, month, day of week), "
                + $"or six with seconds first";
        return CheckTimeZone(timeZone);
    }

    /// <summary>Returns the error for a time zone that this machine lacks, or null.</summary>
    public static string? CheckTimeZone(string timeZone) => FindZone(timeZone) is null ? $"timeZone '{timeZone}' is not known on this machine" : null;

    /// <summary>Returns the next due time, or 0 if there is none. The time zone must have passed <see cref="CheckTimeZone"/>.</summary>
    public static ulong Next(ReminderSchedule? schedule, ulong dueMs, ulong afterMs)
    {
        if (schedule is null) return 0;
        if (schedule.PeriodMs > 0) return afterMs < dueMs ? dueMs : NextOfPeriod(schedule.PeriodMs, dueMs, afterMs);
        var zone = FindZone(schedule.TimeZone) ?? throw new TimeZoneNotFoundException(CheckTimeZone(schedule.TimeZone));
        // The expression was validated when it was set. If it cannot be parsed anyway, that must not stop the leader.
        if (!CronExpression.TryParse(schedule.Cron, FormatOf(schedule.Cron), out var cron)) return 0;
        var next = cron.GetNextOccurrence(DateTimeOffset.FromUnixTimeMilliseconds((long)afterMs), zone);
        return next is { } at ? (ulong)at.ToUnixTimeMilliseconds() : 0;
    }

    /// <summary>.NET translates between IANA and Windows names only with ICU, which storage nodes and many containers lack.</summary>
    static TimeZoneInfo? FindZone(string name)
    {
        if (name.Length == 0) return TimeZoneInfo.Utc;
        if (TimeZoneInfo.TryFindSystemTimeZoneById(name, out var zone)) return zone;
        var isTranslated = TZConvert.TryWindowsToIana(name, out var other) || TZConvert.TryIanaToWindows(name, out other);
        return isTranslated && TimeZoneInfo.TryFindSystemTimeZoneById(other!, out zone) ? zone : null;
    }

    static ulong NextOfPeriod(ulong periodMs, ulong dueMs, ulong afterMs)
    {
        var periods = ((afterMs - dueMs) / periodMs) + 1;
        return Math.Min(dueMs + (periods * periodMs), DueTimes.LastMs);
    }

    static CronFormat FormatOf(string cron) =>
        cron.Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries).Length == 6 ? CronFormat.IncludeSeconds : CronFormat.Standard;
}
