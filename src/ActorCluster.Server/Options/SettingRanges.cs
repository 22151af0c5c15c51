using System.Globalization;
using ActorCluster.Protocol;

namespace ActorCluster;

/// <summary>Returns the problem with a setting's value, or null if the value is in range.</summary>
delegate OptionProblem? SettingRange<in T>(string field, T value);

/// <summary>Creates the ranges of <see cref="ActorClusterSettings"/>. Both bounds are valid values.</summary>
static class SettingRanges
{
    public static SettingRange<int> Between(int least, int most) => (field, value) => value >= least && value <= most
        ? null
        : new(field, value.ToString(CultureInfo.InvariantCulture), string.Create(CultureInfo.InvariantCulture, $"{least} to {most}"));

    public static SettingRange<TimeSpan> Between(TimeSpan least, TimeSpan most) => (field, value) => value >= least && value <= most
        ? null
        : new(field, ActorClusterSettings.Text(value), $"a duration from {ActorClusterSettings.Text(least)} to {ActorClusterSettings.Text(most)}");

    public static SettingRange<TimeSpan> Between(string least, string most) => Between(Parse(least), Parse(most));

    /// <summary>Also accepts zero, which disables the feature.</summary>
    public static SettingRange<TimeSpan> ZeroOrBetween(string least, string most)
    {
        var range = Between(least, most);
        return (field, value) => value == TimeSpan.Zero ? null : range(field, value);
    }

    static TimeSpan Parse(string bound) =>
        TimeText.TryRead(bound, out var time) ? time : throw new ArgumentException($"'{bound}' is not a valid duration.", nameof(bound));
}
