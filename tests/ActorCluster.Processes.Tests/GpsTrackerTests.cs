using System.Collections.Concurrent;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Testing.Commands;
using Microsoft.AspNetCore.SignalR.Client;

namespace ActorCluster.Processes.Tests;

public sealed class GpsTrackerTests(GpsTrackerTests.Tracker tracker, LocalBrowser browser)
    : IClassFixture<GpsTrackerTests.Tracker>, IClassFixture<LocalBrowser>
{
    const string Ready = "The map is at";

    [Fact]
    public async Task A_second_web_server_receives_the_moves_of_all_devices()
    {
        var url = $"http://{Ports.TakeAddress()}";
        using var web = Example.Start("GPSTracker", "--connect", tracker.Address, "--urls", url);
        await web.LineAsync(Ready);
        var reports = new ConcurrentQueue<Report>();
        await using var connection = new HubConnectionBuilder().WithUrl($"{url}/locationHub").Build();
        connection.On<Batch>("locationUpdates", batch => batch.Messages.ForEach(reports.Enqueue));
        await connection.StartAsync(Soon);

        // The simulated devices move at 22 to 111 meters per second.
        await UntilAsync(() => reports.Where(report => report.Velocity is > 1 and < 200).DistinctBy(report => report.DeviceId).Count() == 8);
        Assert.All(reports, report => Assert.InRange(report.Latitude, 37.7, 37.8));
    }

    /// <summary>The page's content security policy turns a request to another host into a complaint.</summary>
    [BrowserFact]
    public async Task The_page_shows_moving_devices_without_another_host()
    {
        await using var window = await browser.OpenAsync(new Uri(tracker.Url));
        await window.ShowsAsync("#status", "Live, with 8 devices");
        await window.Page.WaitForFunctionAsync("() => [...document.querySelectorAll('#devices polyline')].every(t => t.getTotalLength() > 2)");
        await window.ExamineAsync("gps-tracker");
        window.HasNoComplaints();
    }

    public sealed class Tracker : IAsyncLifetime
    {
        ChildProcess? _program;

        public string Address { get; } = Ports.TakeAddress();

        public string Url { get; } = $"http://{Ports.TakeAddress()}";

        public Task InitializeAsync()
        {
            _program = Example.Start("GPSTracker", "--listen", Address, "--urls", Url, "--devices", "8");
            return _program.LineAsync(Ready);
        }

        public Task DisposeAsync()
        {
            _program?.Dispose();
            return Task.CompletedTask;
        }
    }

    sealed record Report(int DeviceId, double Latitude, double Velocity);

    sealed record Batch(List<Report> Messages);
}
