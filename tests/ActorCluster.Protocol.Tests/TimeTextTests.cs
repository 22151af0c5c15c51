namespace ActorCluster.Protocol.Tests;

public class TimeTextTests
{
    [Theory]
    [InlineData("90s", 90)]
    [InlineData("00:01:30", 90)]
    [InlineData("-00:00:05", null)]
    [InlineData("-5s", null)]
    [InlineData("999999999h", null)]
    public void Negative_and_overflowing_durations_are_rejected(string text, int? seconds) =>
        Assert.Equal(seconds, TimeText.TryRead(text, out var time) ? (int)time.TotalSeconds : null);

    [Theory]
    [InlineData("30d", 30 * 86_400)]
    [InlineData("1.05:00", 29 * 3600)]
    [InlineData("5:00:00", 5 * 3600)]
    [InlineData("00:00", 0)]
    [InlineData("5:00", 5 * 3600)]
    [InlineData("00:30", 30 * 60)]
    [InlineData("24:00:00", null)]
    public void A_duration_with_colons_begins_with_its_days_or_hours(string text, int? seconds) =>
        Assert.Equal(seconds, TimeText.TryRead(text, out var time) ? (int)time.TotalSeconds : null);
}
