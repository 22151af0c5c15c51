using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Protocol;

namespace ActorCluster.Indexes;

/// <summary>
/// Parses the dates, times and durations that users write, or returns null. The parsers of .NET guess the order of day and month, take missing parts
/// from today's date, and read both <c>24</c> and <c>24:00:00</c> as days.
/// </summary>
static partial class TimeLiterals
{
    static readonly CultureInfo Invariant = CultureInfo.InvariantCulture;

    public static DateTimeOffset? Time(string text)
    {
        var isUnambiguous = YearFirst().IsMatch(text) || (MonthName().IsMatch(text) && Year().IsMatch(text) && Day().IsMatch(text));
        return isUnambiguous ? Guess(text) : null;
    }

    /// <summary>Returns whether a text is a time that <see cref="Time"/> rejects only because it has several meanings.</summary>
    public static bool IsAmbiguous(string text) => Time(text) is null && Guess(text) is not null;

    public static bool LacksZone(string text) =>
        DateTime.TryParse(text, Invariant, DateTimeStyles.RoundtripKind, out var time) && time.Kind == DateTimeKind.Unspecified;

    public static DateOnly? Date(string text) => Time(text) is { TimeOfDay.Ticks: 0 } midnight ? DateOnly.FromDateTime(midnight.Date) : null;

    public static TimeSpan? Duration(string text)
    {
        if (text == "0") return TimeSpan.Zero;
        if (!text.Contains(':', StringComparison.Ordinal)) return TimeText.TryRead(text, out var withUnit) ? withUnit : null;
        if (HoursFirst().Match(text.Trim()) is { Success: true, Groups: var parts })
        {
            if (!int.TryParse(parts["hours"].ValueSpan, Invariant, out var total)) return null;
            var (days, hours) = Math.DivRem(total, TimeSpan.HoursPerDay);
            text = string.Create(Invariant, $"{parts["sign"]}{days}.{hours}{parts["rest"]}");
        }

        return TimeSpan.TryParse(text, Invariant, out var span) ? span : null;
    }

    static DateTimeOffset? Guess(string text) =>
        DateTimeOffset.TryParse(Utc().Replace(text, "Z"), Invariant, DateTimeStyles.AssumeUniversal, out var time) ? time : null;

    /// <summary>Matches the name of the zone, which .NET does not parse. Go programs print it after the offset.</summary>
    [GeneratedRegex(@"( ?\+0000)? ?UTC$", RegexOptions.ExplicitCapture)]
    private static partial Regex Utc();

    [GeneratedRegex(@"^\s*[0-9]{4}[-/.][0-9]+[-/.][0-9]")]
    private static partial Regex YearFirst();

    [GeneratedRegex("jan|feb|mar|apr|may|jun|jul|aug|sep|oct|nov|dec", RegexOptions.IgnoreCase | RegexOptions.CultureInvariant)]
    private static partial Regex MonthName();

    /// <summary>Matches four digits before the time of day. After it, they may be a fraction or an offset.</summary>
    [GeneratedRegex("^[^:]*[0-9]{4}")]
    private static partial Regex Year();

    [GeneratedRegex("^[^:]*(?<![0-9])[0-9]{1,2}(?![0-9:])")]
    private static partial Regex Day();

    [GeneratedRegex("^(?<sign>-?)(?<hours>[0-9]+)(?<rest>(:[^:]*){1,2})$")]
    private static partial Regex HoursFirst();
}
