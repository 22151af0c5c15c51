using System.Globalization;
using System.Text.RegularExpressions;
using ActorCluster.Indexes;
using ActorCluster.Protocol;

namespace ActorCluster.Web.Input;

/// <summary>Parses a time, in the forms that mean the same instant in every time zone. actorctl compiles this file too.</summary>
static partial class ZonedTime
{
    public const string Description = "a time with a zone, such as 2026-03-01T14:05:00Z or 2026-03-01T15:05+01:00, or an age, such as \"10m ago\"";

    /// <exception cref="FormatException">The text is invalid or ambiguous.</exception>
    public static DateTimeOffset Parse(string text, DateTimeOffset now, string field)
    {
        text = text.Trim();
        if (Age().Match(text) is { Success: true } age)
        {
            var unitSeconds = age.Groups["unit"].Value[0] switch { 's' => 1L, 'm' => 60, 'h' => 3600, _ => 86_400 };
            return now.AddSeconds(-unitSeconds * int.Parse(age.Groups["count"].Value, CultureInfo.InvariantCulture));
        }

        var parsed = TimeLiterals.Time(text);
        if (parsed is { } time && Instant().IsMatch(text)) return time;
        var problem = parsed is null && !TimeLiterals.IsAmbiguous(text) ? "is not a valid time" : "is ambiguous";
        throw new FormatException($"{field} '{Printable.Of(text)}' {problem}; expected {Description}");
    }

    [GeneratedRegex("^(?<count>[0-9]{1,5}) ?(?<unit>s|m|min|h|d|days?)( ago)?$", RegexOptions.ExplicitCapture, matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Age();

    [GeneratedRegex(
        @"^\d{4}-\d\d-\d\d[T ]\d\d:\d\d(:\d\d([.,]\d+)?)? ?(Z|UTC|GMT|\+0000 UTC|[+-]\d\d(:?\d\d)?)$",
        RegexOptions.ExplicitCapture,
        matchTimeoutMilliseconds: 10_000)]
    private static partial Regex Instant();
}
