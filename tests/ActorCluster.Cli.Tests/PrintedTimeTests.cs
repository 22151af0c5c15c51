using ActorCluster.Cli.Rendering;
using ActorCluster.Protocol.Admin;

namespace ActorCluster.Cli.Tests;

/// <summary>An operator can pass any printed time to <c>--at</c>.</summary>
public sealed class PrintedTimeTests
{
    static readonly DateTimeOffset Time = new(2026, 3, 1, 14, 5, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(0)]
    [InlineData(330)]
    [InlineData(-480)]
    public void A_printed_time_is_one_word_that_names_its_instant(int offsetMinutes)
    {
        var zone = TimeZoneInfo.CreateCustomTimeZone("test", TimeSpan.FromMinutes(offsetMinutes), null, null);
        var unixMs = (ulong)Time.ToUnixTimeMilliseconds();
        string[] lines = [DeadLetterText.At(unixMs, zone), Reports.LineOf(new MembershipChanged { UnixMs = unixMs }, zone)];
        Assert.All(lines, line => Assert.Equal(Time, PointInTime.Parse(line.Split(' ')[0], Time)));
    }

    [Theory]
    [InlineData("2026-03-01 14:05:00 UTC")]
    [InlineData("2026-03-01 14:05:00.000 UTC")]
    [InlineData("2026-03-01 14:05 GMT")]
    [InlineData("2026-03-01 14:05:00 +0000 UTC")]
    [InlineData("2026-03-01 14:05:00.000000+00")]
    [InlineData("2026-03-01 06:05:00-08")]
    [InlineData(" 2026-03-01 19:35:00.000 +05:30 ")]
    [InlineData("30d")]
    [InlineData("30 days ago")]
    [InlineData("43200 min ago")]
    public void The_forms_of_the_dashboard_and_of_other_tools_are_accepted(string text) =>
        Assert.Equal(Time, PointInTime.Parse(text, Time.AddDays(30)));

    [Theory]
    [InlineData("2026-03-01 14:05 CST")]
    [InlineData("2026-03-01 14:05 UTC+01")]
    [InlineData("2026-03-01 14:05 +0100 UTC")]
    [InlineData("2026-03-01 UTC")]
    [InlineData("30")]
    public void A_form_with_several_meanings_is_rejected(string text) =>
        Assert.Throws<FormatException>(() => PointInTime.Parse(text, Time.AddDays(30)));
}
