using System.Collections.Concurrent;
using ActorCluster.DiskStore;

namespace ActorCluster.Testing;

/// <summary>
/// The mode in which fixtures keep grains in files, however few they are. The environment variable <c>GRAINS_ON_DISK</c> turns it on, and names a
/// folder in which each process reports the rows that it has read from files.
/// </summary>
static class GrainsOnDisk
{
    /// <summary>The number of writes after which rows move to files. Until then they hide the rows in files, so tests cover both layers.</summary>
    public const int FlushEvery = 16;

    static readonly ConcurrentQueue<DiskRows> Disks = new();

    // The test runner can kill the process before an exit handler has run.
    static readonly Lazy<Task> Reporting = new(ReportAsync);

    public static string? Folder { get; } = Environment.GetEnvironmentVariable("GRAINS_ON_DISK");

    public static bool IsOn => !string.IsNullOrEmpty(Folder);

    /// <summary>Includes the reads of a disk in the report.</summary>
    public static void Watch(DiskRows disk)
    {
        if (!IsOn) return;
        Disks.Enqueue(disk);
        _ = Reporting.Value;
    }

    static async Task ReportAsync()
    {
        var path = Path.Combine(Folder!, $"{Environment.ProcessId}");
        using var timer = new PeriodicTimer(TimeSpan.FromSeconds(1));
        while (await timer.WaitForNextTickAsync().ConfigureAwait(false))
        {
            var rows = Disks.Select(disk => disk.RowsRead).ToList();
            var report = $"{rows.Sum()} rows were read from files, on {rows.Count(read => read > 0)} of {rows.Count} disks\n";
            await File.WriteAllTextAsync($"{path}.new", report).ConfigureAwait(false);
            File.Move($"{path}.new", $"{path}.report", overwrite: true);
        }
    }
}
