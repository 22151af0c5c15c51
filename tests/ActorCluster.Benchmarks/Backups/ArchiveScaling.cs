using System.Diagnostics;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Membership;
using Google.Protobuf.WellKnownTypes;

namespace ActorCluster.Benchmarks.Backups;

/// <summary>Measures the work of an archive at several amounts of data, on a node in this process.</summary>
static class ArchiveScaling
{
    public const int ChangedGrains = 1_000;

    const int Increments = 7;
    const int StateBytes = 1_000;
    const double KiB = 1024, MiB = KiB * KiB;

    public static async Task<Report> MeasureAsync(string directory, IEnumerable<int> sizes, string conditions, CancellationToken ct)
    {
        await using var node = await StartAsync(Path.Combine(directory, "node"));
        var (rows, stored) = (new List<string[]>(), 0);
        foreach (var size in sizes.Order())
        {
            await WriteAsync(node, Enumerable.Range(stored, size - stored), ct);
            rows.Add(await MeasureAsync(node, stored = size, Directory.CreateDirectory(Path.Combine(directory, $"archive-{size}")), ct));
        }

        return new Report(
            [conditions, $"One node, 4 partitions, states of {StateBytes} bytes. An increment has {ChangedGrains} changes; medians of {Increments}."],
            [
                "Grains", "Base, MiB", "Extra heap to write it, MiB", "Extra heap to read a point, MiB", "Increment, KiB", "Increment, ms",
                "Read for one grain, KiB", "Restored grains/s",
            ],
            [.. rows]);
    }

    /// <summary>Starts a node in this process that tracks its changes, so that an archive can be written from it.</summary>
    public static async Task<ClusterNode> StartNodeAsync(string directory, GrainKinds kinds)
    {
        var address = $"{ServerProcess.FreeEndpoints(1)[0]}";
        var options = new ActorClusterOptions
        {
            Name = "n1",
            Listen = address,
            Seeds = [address],
            Expect = 1,
            Partitions = 4,
            DataDirectory = directory,
            Keyspace = new() { TracksChanges = true },
            RequestTimeout = TimeSpan.FromMinutes(1),
        };
        var node = new ClusterNode(options, new() { Kinds = kinds });
        await node.StartAsync();
        await node.Joined;
        return node;
    }

    static Task<ClusterNode> StartAsync(string directory) => StartNodeAsync(directory, new GrainKinds().Add<NoteGrain>("note"));

    /// <summary>Restores the newest point into a new node, including the verification that precedes it.</summary>
    static async Task<TimeSpan> RestoreAsync(DirectoryInfo folder, CancellationToken ct)
    {
        await using var node = await StartAsync($"{folder.FullName}-restored");
        await using var client = await ActorClusterClient.ConnectAsync([node.System.Address], ct: ct);
        var began = Stopwatch.GetTimestamp();
        await client.Backups.RestoreAsync(new BackupFolder(folder.FullName), progress: null, ct);
        return Stopwatch.GetElapsedTime(began);
    }

    static async Task<string[]> MeasureAsync(ClusterNode node, int size, DirectoryInfo folder, CancellationToken ct)
    {
        var place = new CountingFolder(new BackupFolder(folder.FullName));
        var writer = new ArchiveWriter(new Archive(place), node.NewCaller(), "benchmark", TimeSpan.FromDays(1)) { BaseTime = TimeSpan.MaxValue };
        var writing = new HeapGrowth();
        writer.Progress = writing.Step;
        await writer.WritePointAsync(Capabilities.Current, ct);
        writer.Progress = null;
        var baseBytes = BytesOf(folder);

        var increments = new List<(double Bytes, double Ms)>();
        while (increments.Count < Increments)
        {
            await WriteAsync(node, Enumerable.Range(0, ChangedGrains).Select(i => i * (size / ChangedGrains)), ct);
            var (before, began) = (BytesOf(folder), Stopwatch.GetTimestamp());
            await writer.WritePointAsync(Capabilities.Current, ct);
            increments.Add((BytesOf(folder) - before, Stopwatch.GetElapsedTime(began).TotalMilliseconds));
        }

        place.ReadBytes = 0;
        var point = await BackupPoint.OpenAsync(place, at: null, ct);
        await foreach (var grain in point.ReadGrainsAsync("note", ["501"], ct)) await grain.ReadRowsAsync(ct).CountAsync(ct);
        var (grainBytes, reading) = (place.ReadBytes, new HeapGrowth());
        await foreach (var _ in point.Manifest.Parts.ToAsyncEnumerable().SelectMany(part => point.PiecesAsync(part, ct))) reading.Step();
        double[] cells =
        [
            size, baseBytes / MiB, writing.PeakBytes / MiB, reading.PeakBytes / MiB, BackupCommand.Median(increments.Select(i => i.Bytes)) / KiB,
            BackupCommand.Median(increments.Select(i => i.Ms)), grainBytes / KiB, size / (await RestoreAsync(folder, ct)).TotalSeconds,
        ];
        return [.. cells.Select(cell => Cells.Number(cell))];
    }

    static Task WriteAsync(ClusterNode node, IEnumerable<int> grains, CancellationToken ct) => Parallel.ForEachAsync(
        grains, new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = ct }, async (grain, token) =>
            await node.Grains.CallAsync<Empty>("note", $"{grain}", new StringValue { Value = Random.Shared.GetHexString(StateBytes) }, token));

    static long BytesOf(DirectoryInfo folder) => folder.EnumerateFiles().Sum(file => file.Length);

    sealed class NoteGrain : ReplicatedGrain<StringValue>
    {
        public NoteGrain() => On<StringValue>(text => State.MergeFrom(text));
    }

    /// <summary>Samples the live heap whenever the number of steps has doubled, and keeps its largest rise above an earlier sample.</summary>
    sealed class HeapGrowth
    {
        readonly Lock _gate = new();
        long _lowest = GC.GetTotalMemory(forceFullCollection: true);
        int _steps;

        public long PeakBytes { get; private set; }

        public void Step()
        {
            lock (_gate)
            {
                if (!int.IsPow2(++_steps)) return;
                GC.Collect();
                var bytes = GC.GetTotalMemory(forceFullCollection: false);
                (PeakBytes, _lowest) = (Math.Max(PeakBytes, bytes - _lowest), Math.Min(_lowest, bytes));
            }
        }
    }

    sealed class CountingFolder(BackupFolder folder) : IArchivePlace
    {
        public long ReadBytes { get; set; }

        public async ValueTask<Stream> OpenAsync(string name, CancellationToken ct)
        {
            var file = await folder.OpenAsync(name, ct);
            ReadBytes += file.Length;
            return file;
        }

        public ValueTask ReadAsync(string name, long offset, Memory<byte> buffer, CancellationToken ct)
        {
            ReadBytes += buffer.Length;
            return folder.ReadAsync(name, offset, buffer, ct);
        }

        public ValueTask<Stream> CreateAsync(string name, CancellationToken ct) => folder.CreateAsync(name, ct);

        public ValueTask<bool> ExistsAsync(string name, CancellationToken ct) => folder.ExistsAsync(name, ct);

        public ValueTask<bool> TryCreateAsync(string name, ReadOnlyMemory<byte> content, CancellationToken ct) =>
            folder.TryCreateAsync(name, content, ct);

        public IAsyncEnumerable<string> ListAsync(string prefix, CancellationToken ct) => folder.ListAsync(prefix, ct);

        public ValueTask DeleteAsync(string name, CancellationToken ct) => folder.DeleteAsync(name, ct);
    }
}
