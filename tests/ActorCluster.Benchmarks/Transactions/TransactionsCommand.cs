using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.VirtualActors;
using ActorCluster.Benchmarks.VirtualActors.Orleans;

namespace ActorCluster.Benchmarks.Transactions;

/// <summary>The <c>transactions</c> command.</summary>
static class TransactionsCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        var callers = new Option<int>("--callers") { Description = "concurrent callers", DefaultValueFactory = _ => 256 };
        var systems = new Option<string>("--systems") { Description = "systems to measure", DefaultValueFactory = _ => "actorcluster,orleans" };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("transactions", "Compares transfers between two grains with plain calls, and with Orleans on PostgreSQL.")
        {
            callers.InRange(1, 1024),
            systems.ListOf(["actorcluster", "orleans"]),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (schedule, count, measured) = (timing.Read(parsed), parsed.GetValue(callers), parsed.GetValue(systems)!.Split(','));
            var (conditions, rows) = (Conditions.Of(place.Root), new List<string[]>());
            if (measured.Contains("actorcluster")) rows.AddRange(await OursAsync(Path.Combine(directory, "actorcluster"), count, schedule, ct));
            if (PostgresServer.Programs is null) progress("Skipping Orleans: PostgreSQL is not installed");
            else if (measured.Contains("orleans")) rows.AddRange(await OrleansAsync(Path.Combine(directory, "orleans"), count, schedule, ct));
            return [new Report([conditions.Text, $"{count} callers, {schedule.Text}; a run ends with its last call"], PaymentLoad.Columns, rows)];
        }, ct));
        return command;
    }

    static async Task<IEnumerable<string[]>> OursAsync(string directory, int callers, Schedule schedule, CancellationToken ct)
    {
        await using var system = new ActorClusterShapes(directory);
        await system.StartAsync(ct);
        var client = system.Client;
        PaymentLoad[] loads =
        [
            new("plain", 1_000, callers, (from, _) => client.Payer(from).Add(1)),
            new("method", 1_000, callers, (from, to) => client.Payer(from).Pay(to)),
            new("block", 1_000, callers, (from, to) =>
                client.RunTransactionAsync(() => Task.WhenAll(client.Payer(from).Add(-1), client.Payer(to).Add(1)), ct)),
            new("method", 10, callers, (from, to) => client.Payer(from).Pay(to)),
        ];
        var rows = await MeasureAsync(loads, schedule, ct);
        foreach (var load in loads[1..])
        {
            var total = (await Task.WhenAll(load.Accounts.Select(account => client.Payer(account).Add(0)))).Sum();
            if (total != 0) throw new InvalidOperationException($"The accounts hold {total}; expected 0.");
        }

        return rows;
    }

    static async Task<IEnumerable<string[]>> OrleansAsync(string directory, int callers, Schedule schedule, CancellationToken ct)
    {
        await using var system = new OrleansGrains(directory);
        await system.StartAsync(ct);
        PaymentLoad[] loads =
        [
            new("Orleans plain", 1_000, callers, (from, _) => system.AddAsync(from, ct)),
            new("Orleans method", 1_000, callers, (from, to) => system.Grains.GetGrain<IOrleansPayer>(from).Pay(to)),
            new("Orleans method", 10, callers, (from, to) => system.Grains.GetGrain<IOrleansPayer>(from).Pay(to)),
        ];
        return await MeasureAsync(loads, schedule, ct);
    }

    static async Task<IEnumerable<string[]>> MeasureAsync(PaymentLoad[] loads, Schedule schedule, CancellationToken ct)
    {
        for (var run = schedule.WarmUp > TimeSpan.Zero ? 0 : 1; run <= schedule.Runs; run++)
            foreach (var load in loads) await load.RunAsync(run == 0 ? schedule.WarmUp / loads.Length : schedule.Duration, counts: run > 0, ct);
        return loads.Select(load => load.RowOf(loads[0]));
    }
}
