using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Growth;
using ActorCluster.Benchmarks.VirtualActors;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>Starts the systems that a command compares, and keeps them all running until it is disposed.</summary>
sealed class Comparison(string directory, Schedule schedule, Action<string> progress) : IAsyncDisposable
{
    public const string Ours = "ActorCluster";
    public const string LeaseReads = "LeaseReads";
    public const string Disk = "Disk";
    public const string Secret = "Secret";
    public const string Baseline = "Baseline";
    public const string Peer = "Orleans";

    readonly Stack<IShapeSystem> _running = [];

    /// <summary>Gets the path of another build of this program, whose nodes are measured as one more system.</summary>
    public string? BaselineProgram { get; init; }

    /// <summary>Gets how the servers host the customer workload, if they do.</summary>
    public CustomerSettings? Customers { get; init; }

    public static Option<string> SystemsOption() => new Option<string>("--systems")
    {
        Description = "systems to measure: actorcluster, orleans, and ActorCluster with lease-reads, grains on disk, or a secret (TLS and tokens)",
        DefaultValueFactory = _ => "actorcluster,orleans",
    }.ListOf(["actorcluster", "orleans", "lease-reads", "disk", "secret"]);

    public static Option<FileInfo> BaselineOption() => new Option<FileInfo>("--baseline")
    {
        Description = "ActorCluster.Benchmarks.dll of another build, whose nodes are measured as one more system",
    }.AcceptExistingOnly();

    /// <summary>Starts each selected system and immediately prepares its loads, and then measures the systems in alternating runs.</summary>
    public async Task<RowRuns[]> MeasureAsync(
        string[] selected, Func<IShapeSystem, CallMeter, Task<IReadOnlyList<CallLoad>>> prepare, CancellationToken ct)
    {
        var prepared = new List<(CallMeter, IReadOnlyList<CallLoad>)>();
        foreach (var system in Create(selected))
        {
            _running.Push(system);
            var meter = await StartAsync(system, ct);

            // A replica under 1 MiB stays in memory, so the disk needs more data than the rows have. Memory gets the same.
            if (selected.Contains("disk") && system is ActorClusterShapes nodes) await new Documents(20_000, 5_000).StoreAsync(nodes.Client, ct);
            prepared.Add((meter, await prepare(system, meter)));
        }

        var rows = await AlternatingRuns.MeasureAsync(prepared, schedule.Runs, ct);
        foreach (var node in _running.OfType<ActorClusterShapes>().Where(system => system.Name == Disk).SelectMany(system => system.Servers))
            node.ThrowUnlessRowFilesAreOpen();
        return rows;
    }

    /// <summary>Starts and uses each selected system, and stops it before the next one starts.</summary>
    public async Task RunAloneAsync(string[] selected, Func<IShapeSystem, CallMeter, Task> use, CancellationToken ct)
    {
        foreach (var system in Create(selected))
        {
            await using (system) await use(system, await StartAsync(system, ct));
        }
    }

    /// <summary>Stops every system, even if stopping another one fails.</summary>
    public async ValueTask DisposeAsync()
    {
        if (!_running.TryPop(out var system)) return;
        await using (system) await DisposeAsync();
    }

    async Task<CallMeter> StartAsync(IShapeSystem system, CancellationToken ct)
    {
        await system.StartAsync(ct);
        progress($"{system.Name}: {system.Processes}");
        return new CallMeter(system.Name, system.UsageAsync, schedule, progress);
    }

    /// <summary>Creates the systems lazily, so that each chooses its ports after the previous one has bound its own.</summary>
    IEnumerable<IShapeSystem> Create(string[] selected)
    {
        var host = new GrainHostSettings { Customers = Customers, GrainsOnDisk = Customers?.LongTail > 0 };
        if (BaselineProgram is { } program) yield return Nodes("baseline", host with { Name = Baseline, Program = program });
        if (selected.Contains("actorcluster")) yield return Nodes("actorcluster", host);
        if (selected.Contains("orleans"))
        {
            if (PostgresServer.Programs is null) progress("Skipping Orleans: PostgreSQL is not installed");
            else yield return new OrleansShapes(Path.Combine(directory, "orleans"), Customers);
        }

        if (selected.Contains("lease-reads")) yield return Nodes("lease-reads", host with { Name = LeaseReads, LeaseReads = true });
        if (selected.Contains("disk")) yield return Nodes("disk", host with { Name = Disk, GrainsOnDisk = true });
        if (selected.Contains("secret")) yield return Nodes("secret", host with { Name = Secret, HasSecret = true });
    }

    ActorClusterShapes Nodes(string folder, GrainHostSettings host) => new(Path.Combine(directory, folder), host: host);
}
