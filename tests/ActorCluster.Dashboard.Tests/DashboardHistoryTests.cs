using System.Diagnostics.Metrics;
using ActorCluster.Grains.BuiltIn;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests what a real node has recorded before the dashboard is opened.</summary>
public sealed class DashboardHistoryTests(LocalBrowser browser) : IClassFixture<LocalBrowser>
{
    readonly SkippingTime _time = new();

    [Fact]
    public async Task An_idle_topic_reader_is_not_a_slow_call_and_a_failing_timer_is_a_failure()
    {
        await using var node = await StartAsync();
        await using var client = await node.ConnectAsync();
        using var http = new HttpClient { BaseAddress = node.Dashboard };
        var measured = 0;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "actorcluster.grains.call.duration") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => Interlocked.Add(ref measured, tags[0].Value is "news" ? 1 : 0));
        listener.Start();

        await client.Grains.CallAsync<TopicEvents>("news", "quiet", new TopicWait { From = 1 });
        Assert.Equal(0, measured);
        await ShowsAsync("news", "\"p99\":null},\"methods\":[]");
        await client.Parcel("a").DeliverByTimer();
        await ShowsAsync("parcel", "\"count\":1,\"failures\":1,\"p50\":null");

        Task ShowsAsync(string kind, string json) =>
            UntilAsync(() => http.GetStringAsync($"dashboard/statistics?kind={kind}"), text => text.Contains(json, StringComparison.Ordinal));
    }

    [BrowserFact]
    public async Task The_page_opens_with_the_last_hour_and_its_failures()
    {
        await using var node = await StartAsync();
        await using var client = await node.ConnectAsync();
        for (var slot = 0; slot < 120; slot++)
        {
            _time.Skip(TimeSpan.FromSeconds(30));
            var calls = (int)(12 + (6 * Math.Sin(slot / 12.0)));
            await Task.WhenAll(Enumerable.Range(1, calls).Select(i => client.Parcel($"p-{i}").Label($"No. {slot}")));
            for (var i = 0; slot is 60 or 61 && i < 7; i++) await Assert.ThrowsAnyAsync<Exception>(() => client.Parcel("p-1").Deliver());
        }

        await using var window = await browser.OpenAsync(node.Dashboard);
        await PlotsAnHourAsync("#rate");
        await window.ExamineAsync("hour-overview");
        await window.Page.ClickAsync("nav a[data-view=grains]");
        await PlotsAnHourAsync("#call-rate");
        await window.Page.WaitForFunctionAsync("() => Number(document.querySelector('#kinds .bad')?.textContent) >= 14");
        await window.ExamineAsync("hour-grains");
        await window.Page.ClickAsync("#grains .period >> text=5 minutes");
        await window.Page.WaitForFunctionAsync("() => parseInt(document.querySelector('#sum-failures').textContent) < 14");
        window.HasNoComplaints();

        Task PlotsAnHourAsync(string card) => window.Page.WaitForSelectorAsync($"{card} .plot[aria-label='A chart of the last 60 minutes']");
    }

    Task<ServedDashboard> StartAsync() => ServedDashboard.StartAsync(
        more: node => node.Tokens = false, kinds: kinds => kinds.Add<ParcelGrain>("parcel").Add<TopicGrain>("news"), time: _time);

    /// <summary>The system's clock and timers, with leaps forward.</summary>
    sealed class SkippingTime : TimeProvider
    {
        long _seconds;

        public void Skip(TimeSpan time) => Interlocked.Add(ref _seconds, (long)time.TotalSeconds);

        public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddSeconds(Volatile.Read(ref _seconds));

        public override long GetTimestamp() => base.GetTimestamp() + (Volatile.Read(ref _seconds) * TimestampFrequency);
    }
}
