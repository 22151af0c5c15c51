using System.Diagnostics;
using System.Text;
using ActorCluster.Benchmarks.Backups;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Systems;
using ActorCluster.Client.Backups;
using ActorCluster.Grains;
using ActorCluster.Membership;
using ActorCluster.Sql;
using Npgsql;
using NpgsqlTypes;

namespace ActorCluster.Benchmarks.Mirrors;

public interface IMirroredNote : IGrain
{
    Task Write(string text);
}

public sealed class MirroredNote
{
    public long Edits { get; set; }

    public string Text { get; set; } = "";
}

public sealed class MirroredNoteGrain : Grain<MirroredNote>, IMirroredNote
{
    public Task Write(string text)
    {
        (State.Edits, State.Text) = (State.Edits + 1, text);
        return Task.CompletedTask;
    }
}

/// <summary>Measures the first load of a mirror and the cost of a point, at several amounts of data, from a node in this process.</summary>
sealed class MirrorScaling(BenchmarkPlace place, string directory, MirrorTargets targets, Action<string> progress)
{
    public const int ChangedGrains = 1_000;

    const int Points = 7;
    const int TextBytes = 1_000;
    const string Kind = "note";

    public async Task<Report> MeasureAsync(IEnumerable<int> sizes, string conditions, CancellationToken ct)
    {
        await using var node = await ArchiveScaling.StartNodeAsync(Path.Combine(directory, "node"), new GrainKinds().Add<MirroredNoteGrain>(Kind));
        var rows = new List<string[]>();
        var stored = 0;
        foreach (var size in sizes.Order())
        {
            progress($"writing {Cells.Number(size)} grains");
            await WriteAsync(node, Enumerable.Range(stored, size - stored), ct);
            stored = size;
            foreach (var engine in MirrorTargets.Engines) rows.Add(await MeasureAsync(node, size, engine, ct));
        }

        return new Report(
            [
                conditions,
                $"One node, 4 partitions, states of {TextBytes} bytes. The bare COPY sends such rows from memory to a table with the same key.",
                $"Memory is the peak of an actorctl process. A point has {ChangedGrains} changes and includes connecting; medians of {Points}.",
            ],
            ["Grains", "Database", "First load, rows/s", "Bare COPY, rows/s", "Ratio", "Peak memory, MiB", "One point, ms"],
            [.. rows]);
    }

    static Task WriteAsync(ClusterNode node, IEnumerable<int> grains, CancellationToken ct) => Parallel.ForEachAsync(
        grains, new ParallelOptions { MaxDegreeOfParallelism = 256, CancellationToken = ct }, async (grain, _) =>
            await node.Grains.MirroredNote($"{grain}", Kind).Write(Random.Shared.GetHexString(TextBytes)));

    static async Task<TimeSpan> TimeAsync(Func<Task> work)
    {
        var began = Stopwatch.GetTimestamp();
        await work();
        return Stopwatch.GetElapsedTime(began);
    }

    static async Task<TimeSpan> BareCopyAsync(string database, int size, CancellationToken ct)
    {
        await MirrorTargets.ExecuteAsync(
            database, "CREATE TABLE bare (identity text PRIMARY KEY, changed_at timestamptz, version bigint, state_version bigint, state jsonb)", ct);
        var states = Enumerable.Range(0, ChangedGrains)
            .Select(_ => Encoding.UTF8.GetBytes($$"""{"Edits":1,"Text":"{{Random.Shared.GetHexString(TextBytes)}}"}""")).ToArray();
        var now = TimeProvider.System.GetUtcNow().UtcDateTime;
        await using var connection = new NpgsqlConnection(database);
        await connection.OpenAsync(ct);
        return await TimeAsync(async () =>
        {
            await using var copy = await connection.BeginBinaryImportAsync("COPY bare FROM STDIN (FORMAT BINARY)", ct);
            for (var i = 0; i < size; i++)
            {
                await copy.StartRowAsync(ct);
                await copy.WriteAsync($"{i}", NpgsqlDbType.Text, ct);
                await copy.WriteAsync(now, NpgsqlDbType.TimestampTz, ct);
                await copy.WriteAsync((long)i, NpgsqlDbType.Bigint, ct);
                await copy.WriteAsync(0L, NpgsqlDbType.Bigint, ct);
                await copy.WriteAsync(states[i % states.Length], NpgsqlDbType.Jsonb, ct);
            }

            await copy.CompleteAsync(ct);
        });
    }

    async Task<string[]> MeasureAsync(ClusterNode node, int size, string engine, CancellationToken ct)
    {
        progress($"mirroring {Cells.Number(size)} grains into {engine}");
        var folder = Directory.CreateDirectory(Path.Combine(directory, $"archive-{size}-{engine}")).FullName;
        var archive = new Archive(new BackupFolder(folder));
        var writer = new ArchiveWriter(archive, node.NewCaller(), "benchmark", TimeSpan.FromDays(1))
        {
            BaseTime = TimeSpan.MaxValue,
            SchemasAfter = node.Runtime.SchemasAfter,
        };
        await writer.WritePointAsync(Capabilities.Current, ct);
        var peakBytes = await PeakBytesAsync(folder, await targets.CreateAsync(engine, ct), ct);
        double? bareRate = engine != MirrorTargets.Postgres
            ? null
            : size / (await BareCopyAsync(await targets.CreateAsync(engine, ct), size, ct)).TotalSeconds;

        using var mirror = new SqlMirror(new SqlMirrorOptions { From = folder, To = await targets.CreateAsync(engine, ct) });
        var rate = size / (await TimeAsync(() => mirror.CopyAsync(at: null, progress: null, ct))).TotalSeconds;
        var pointsMs = new List<double>();
        while (pointsMs.Count < Points)
        {
            await WriteAsync(node, Enumerable.Range(0, ChangedGrains).Select(i => i * (size / ChangedGrains)), ct);
            await writer.WritePointAsync(Capabilities.Current, ct);
            pointsMs.Add((await TimeAsync(() => mirror.CopyAsync(at: null, progress: null, ct))).TotalMilliseconds);
        }

        if (mirror.Status is not { Point: Points + 1, RejectedRows: 0 }) throw new InvalidOperationException($"The mirror has {mirror.Status}.");
        return
        [
            Cells.Number(size), engine, Cells.Number(rate), Cells.Number(bareRate), Cells.Ratio(rate / bareRate), Cells.Number(peakBytes >> 20),
            Cells.Number(BackupCommand.Median(pointsMs)),
        ];
    }

    /// <summary>Runs a first load in a process of its own, which keeps following, so that its peak can be read afterward.</summary>
    async Task<long> PeakBytesAsync(string archive, string database, CancellationToken ct)
    {
        var here = new DirectoryInfo(place.Here);
        var program = Path.Combine(place.Root, "src", "ActorCluster.Cli", "bin", here.Parent!.Name, here.Name, "actorctl.dll");
        var unused = ServerProcess.FreeEndpoints(1)[0];
        string[] arguments = [program, "mirror", archive, "--to", database];
        using var follower = new ServerProcess("actorctl", unused, $"{archive}.log", "dotnet", arguments);
        follower.Start();
        while (!follower.LogTail().Any(line => line.Contains("Loaded point", StringComparison.Ordinal)))
        {
            follower.ThrowIfEnded();
            if (follower.LogTail().FirstOrDefault(line => line.Contains("retries", StringComparison.Ordinal)) is { } failure)
                throw new InvalidOperationException(failure);
            await Task.Delay(TimeSpan.FromMilliseconds(200), ct);
        }

        using var process = Process.GetProcessById(follower.Id);
        return process.PeakWorkingSet64;
    }
}
