using System.Runtime.CompilerServices;
using ActorCluster.Keyspace;
using ActorCluster.Processes.Tests.Fixture;
using ActorCluster.Protocol.Backup;

namespace ActorCluster.Dashboard.Tests;

/// <summary>Tests the dashboard's view of the continuous backup in a real browser.</summary>
public sealed class DashboardBackupTests(LocalBrowser browser) : IClassFixture<LocalBrowser>, IDisposable
{
    const ulong Hour = 3_600_000;

    static readonly ulong Start = (ulong)new DateTimeOffset(2026, 3, 1, 0, 0, 0, 7, TimeSpan.Zero).ToUnixTimeMilliseconds();

    readonly DirectoryInfo _folder = Directory.CreateTempSubdirectory("actorcluster-<b>archive-");

    public void Dispose() => _folder.Delete(recursive: true);

    [BrowserFact]
    public async Task The_timeline_shows_gaps_and_versions_and_offers_only_restorable_times()
    {
        var time = new ShiftedClock();
        time.Shift(DateTimeOffset.FromUnixTimeMilliseconds((long)(Start + (100 * Hour))) - time.GetUtcNow());

        // The node writes one point, and then keeps the status that the test gives it.
        await using var node = await ServedDashboard.StartAsync(
            more: options => (options.Tokens, options.BackupTo, options.BackupInterval) = (false, _folder.FullName, TimeSpan.FromHours(1)),
            time: time);
        await using var window = await browser.OpenAsync(new Uri(node.Dashboard, "#/backup"), new() { TimezoneId = "Asia/Kolkata" });
        await window.ShowsAsync("#backup-place", _folder.FullName);
        await window.ShowsAsync("#backup-facts", "+05:30");

        // Release 0.4.0 reports nothing else.
        var status = new BackupStatus { RestorableMs = Start + (100 * Hour) - 4000 };
        Report(node, status);
        await window.ShowsAsync("#backup-timeline", "The period is unknown");
        await window.ShowsAsync("#backup-facts", "2026-03-05 09:29:56.007 +05:30");
        Assert.Equal(["Unknown", "Unknown", "Unknown"], await TextsAsync("#sum-verified, #sum-point, #sum-archive"));

        (status.OldestMs, status.VerifiedMs, status.RoundMs) = (Start, Start + (99 * Hour), 140);
        (status.PointBytes, status.ArchiveBytes, status.History) = (420_000_000, 3_100_000_000, History());
        Report(node, status);
        await window.ShowsAsync("#backup-facts", "2026-03-01 05:30:00.007 +05:30");
        Assert.Equal(["1 h ago", "420 MB", "3.1 GB"], await TextsAsync("#sum-verified, #sum-point, #sum-archive"));
        Assert.Equal(
            [
                "--at 2026-03-04T23:59:50.007Z", "That point is damaged.", "--at 2026-03-01T20:00:00.007ZBecause of a gap, it lacks the last 2 h.",
                "That point has expired.", "It ran when the archive began.",
            ],
            await TextsAsync("#backup-versions td:last-child"));
        Assert.Equal(["A file is damaged", "No point was written"], await TextsAsync("#backup-gaps td:last-child"));
        foreach (var style in (string[])["restorable", "gap", "failed"]) Assert.NotEmpty(await TextsAsync($"#backup-timeline .{style}"));
        await window.ShowsAsync("#backup-versions", Parcels.Hostile);
        await window.ExamineAsync("backup");

        (status.IsDamaged, status.Error) = (true, Parcels.Hostile);
        Report(node, status);
        await window.ShowsAsync("#backup-said", $"cannot be restored: {Parcels.Hostile}");
        Assert.Empty(await TextsAsync("#backup-timeline .restorable"));
        await window.ExamineAsync("backup-damaged");
        await window.Page.ClickAsync("nav a[data-view=overview]");
        await window.ShowsAsync("#sum-backup", "Damaged");
        await window.ShowsAsync("#events time", "+05:30");
        await window.ExamineAsync("backup-overview");
        window.HasNoComplaints();

        Task<IReadOnlyList<string>> TextsAsync(string where) => window.Page.Locator(where).AllTextContentsAsync();
    }

    static ArchiveHistory History() => new()
    {
        Gaps =
        {
            new ArchiveGap { FromMs = Start + (20 * Hour), ToMs = Start + (24 * Hour) },
            new ArchiveGap { FromMs = Start + (60 * Hour), ToMs = Start + (63 * Hour), IsDamage = true },
        },
        Versions =
        {
            new VersionStart { Version = "1.8", FirstSeenMs = Start - (9 * Hour) },
            new VersionStart { Version = "1.9", FirstSeenMs = Start - Hour, BeforeMs = Start - Hour - 10_000 },
            new VersionStart { Version = "2.0", FirstSeenMs = Start + (24 * Hour), BeforeMs = Start + (22 * Hour) },
            new VersionStart { Version = Parcels.Hostile, FirstSeenMs = Start + (61 * Hour), BeforeMs = Start + (61 * Hour) - 10_000 },
            new VersionStart { Version = "2.2", FirstSeenMs = Start + (96 * Hour), BeforeMs = Start + (96 * Hour) - 10_000 },
        },
    };

    /// <summary>Does what the report of the backup's writer does. A real archive needs days to get such a history.</summary>
    static void Report(ServedDashboard node, BackupStatus status) => SetBackup(KeyspaceOf(node.Node), status.Clone());

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "get_Keyspace")]
    static extern KeyspaceState KeyspaceOf(ClusterNode node);

    [UnsafeAccessor(UnsafeAccessorKind.Method, Name = "set_Backup")]
    static extern void SetBackup(KeyspaceState state, BackupStatus status);
}
