using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Customers;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Remote;

/// <summary>The <c>remote</c> command. Three clusters run the same grains: on their leaders, on other members, and on application nodes.</summary>
static class RemoteCommand
{
    const string Local = "local";
    const string Remote = "remote";
    const string Applications = "applications";
    const int ApplicationNodes = 2;
    const int Inventories = 64;
    const int RowsPerInventory = 1_000;
    const int RowsPerRead = 20;

    static readonly string[] CustomerRows = ["mix", "purchase", "profile", "number", "hot-async"];
    static readonly string[] Rows = [.. CustomerRows, "hot-counter", "rows"];

    public static Command Make(BenchmarkPlace place)
    {
        var timing = new ScheduleOptions();
        var shared = new SharedOptions();
        var rows = new Option<string>("--rows") { Description = "rows to measure", DefaultValueFactory = _ => string.Join(',', Rows) };
        var command = new Command("remote", "Measures the CPU time of grains that run away from their partitions' leaders.") { rows.ListOf(Rows) };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var schedule = timing.Read(parsed);
            var conditions = Conditions.Of(place.Root);
            var results = await MeasureAsync(directory, parsed.GetValue(rows)!.Split(','), schedule, progress, ct);
            string[] columns =
            [
                "row", "local, calls/s", "local CPU, µs", "remote, calls/s", "remote CPU, µs", "CPU ratio",
                "application nodes, calls/s", "their cluster's CPU, µs", "CPU ratio",
            ];
            return [new Report([conditions.Text, schedule.Text], columns, [.. results.Select(CellsOf)])];
        }, ct));
        return command;
    }

    static async Task<RowRuns[]> MeasureAsync(string directory, string[] rows, Schedule schedule, Action<string> progress, CancellationToken ct)
    {
        var settings = new CustomerSettings(StateStyle.Records, UsesEndpoints: false);
        await using var local = Cluster(Local);
        await local.StartAsync(ct);
        await using var remote = Cluster(Remote);
        await remote.StartAsync(ct);
        await using var split = Cluster(Applications);
        await split.StartAsync(ct);
        using var localCustomers = new CustomerLoad(local, settings, ct);
        using var remoteCustomers = new CustomerLoad(remote, settings, ct);
        using var splitCustomers = new CustomerLoad(split, settings, ct);
        var results = await AlternatingRuns.MeasureAsync(
            [await PrepareAsync(local, localCustomers), await PrepareAsync(remote, remoteCustomers), await PrepareAsync(split, splitCustomers)],
            schedule.Runs,
            ct);
        await localCustomers.VerifyAsync(progress, ct);
        await remoteCustomers.VerifyAsync(progress, ct);
        await splitCustomers.VerifyAsync(progress, ct);
        return results;

        ActorClusterShapes Cluster(string name) => new(Path.Combine(directory, name), host: new()
        {
            Name = name,
            Customers = settings,
            IsRemote = name == Remote,
            ApplicationNodes = name == Applications ? ApplicationNodes : 0,
        });

        async Task<(CallMeter, IReadOnlyList<CallLoad>)> PrepareAsync(ActorClusterShapes system, CustomerLoad customers)
        {
            await customers.FillAsync(ct);
            await CallLoad.ForEachAsync(Inventories, number => InventoryOf(system, number).Fill(0, RowsPerInventory), ct);
            CallLoad[] loads = [.. CustomerRows.Select(row => customers.Of(CustomerRow.Named(row))), HotCounter(system), RowReads(system)];
            return (new CallMeter(system.Name, system.UsageAsync, schedule, progress), Array.FindAll(loads, load => rows.Contains(load.Name)));
        }
    }

    static CallLoad HotCounter(ActorClusterShapes system) => new("hot-counter", CustomerLoad.Callers, _ => system.AddAsync("hot", 1), async calls =>
    {
        var count = await system.GetAsync("hot");
        if (count != calls) throw new InvalidOperationException($"{system.Name}: the counter is {count}; expected {calls}.");
    });

    static CallLoad RowReads(ActorClusterShapes system) => new("rows", CustomerLoad.Callers, _ =>
        InventoryOf(system, Random.Shared.Next(Inventories)).Stock(Random.Shared.Next(RowsPerInventory - RowsPerRead), RowsPerRead));

    static IInventory InventoryOf(ActorClusterShapes system, int number) => system.Client.Inventory(Invariant($"inventory-{number}"));

    static string[] CellsOf(RowRuns row)
    {
        var local = row.Median(Local);
        return
        [
            row.Name,
            Invariant($"{local?.PerSecond:N0}"),
            Invariant($"{local?.Servers.CpuMicros:N0}"),
            .. CellsOf(Remote),
            .. CellsOf(Applications),
        ];

        string[] CellsOf(string system)
        {
            var run = row.Median(system);
            var cpu = run?.Servers.CpuMicros;
            return [Invariant($"{run?.PerSecond:N0}"), Invariant($"{cpu:N0}"), Invariant($"{cpu / local?.Servers.CpuMicros:N2}")];
        }
    }
}
