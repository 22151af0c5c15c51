using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reentrancy;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;
using ActorCluster.Benchmarks.Systems;
using static System.FormattableString;

namespace ActorCluster.Benchmarks.Availability;

/// <summary>The <c>availability</c> command. Each row has a cluster of its own, and a client with the nodes' default timeout.</summary>
static class AvailabilityCommand
{
    const int Grains = 300;
    const int Rate = 50;
    const int HealthySeconds = 10, FaultSeconds = 30;
    const int SpikeSeconds = 20, RecoverySeconds = 5;
    const double SlowSeconds = 0.25;

    static readonly string[] Faults = ["unready", "starved-application", "starved-storage"];
    static readonly string[] Spikes = ["grain-x3", "grain-x10", "cluster-x3", "cluster-x10"];

    public static Command Make(BenchmarkPlace place)
    {
        var shared = new SharedOptions();
        string[] all = [.. Faults, .. Spikes];
        var rows = new Option<string>("--rows") { Description = "rows to measure", DefaultValueFactory = _ => string.Join(',', all) };
        var command = new Command("availability", "Counts the calls that fail with an impaired node or too much load.") { rows.ListOf(all) };
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = Conditions.Of(place.Root);
            List<string[]> faults = [], spikes = [];
            foreach (var row in parsed.GetValue(rows)!.Split(','))
            {
                var isFault = Faults.Contains(row);
                var cells = await (isFault ? FaultAsync(Path.Combine(directory, row), row, ct) : SpikeAsync(Path.Combine(directory, row), row, ct));
                progress(string.Join(" | ", cells));
                (isFault ? faults : spikes).Add(cells);
            }

            return
            [
                new Report(
                    [conditions.Text, Invariant($"{Rate} calls per second; percent of calls that fail, and that take over {SlowSeconds} s")],
                    ["fault", "before it", "0 to 5 s", "5 to 15 s", "15 to 30 s"],
                    faults),
                new Report(
                    [Invariant($"a spike of {SpikeSeconds} s, followed by half of the capacity")],
                    ["load", "capacity, calls/s", "completed, % of capacity", "failed from 5 s after it, %"],
                    spikes),
            ];
        }, ct));
        return command;
    }

    static async Task<string[]> FaultAsync(string directory, string fault, CancellationToken ct)
    {
        await using var system = new ActorClusterShapes(directory, host: new() { ApplicationNodes = 3, HasPatients = true });
        await system.StartAsync(ct);
        await OpenLoad.CapacityAsync(callers: 4, number => system.Client.Patient(Invariant($"p{number % Grains}")).Work(0), TimeSpan.FromSeconds(15));
        await using var client = await system.ConnectImpatientlyAsync(ct);

        // Every other call needs a new activation.
        var load = OpenLoad.RunAsync(
            [(Rate, HealthySeconds + FaultSeconds)], n => client.Patient(Invariant($"p{(n % 2 == 0 ? n / 2 % Grains : Grains + n)}")).Work(0), ct);
        await Task.Delay(TimeSpan.FromSeconds(HealthySeconds), ct);
        if (fault == "unready") await File.WriteAllTextAsync(new Dependency(Path.Combine(directory, system.Servers[^1].Name)).MarkerFile, "", ct);
        else await StarveAsync(fault == "starved-storage" ? system.Servers[1] : system.Servers[^1], until: load, ct);

        var calls = await load;
        return [fault, CellOf(-HealthySeconds, 0), CellOf(0, 5), CellOf(5, 15), CellOf(15, FaultSeconds)];

        string CellOf(int from, int to)
        {
            var window = Array.FindAll(calls, call => call.Began >= HealthySeconds + from && call.Began < HealthySeconds + to);
            return $"{Percent(window, call => !call.HasSucceeded)}; {Percent(window, call => call.Ended - call.Began > SlowSeconds)}";
        }
    }

    /// <summary>Lets a process run for a tenth of the time.</summary>
    static async Task StarveAsync(ServerProcess server, Task until, CancellationToken ct)
    {
        while (!until.IsCompleted)
        {
            server.Signal(ServerProcess.SignalStop);
            await Task.Delay(900, ct);
            server.Signal(ServerProcess.SignalContinue);
            await Task.Delay(100, ct);
        }
    }

    static async Task<string[]> SpikeAsync(string directory, string spike, CancellationToken ct)
    {
        await using var system = new ActorClusterShapes(directory, host: new() { HasPatients = true });
        await system.StartAsync(ct);
        var isOneGrain = spike.StartsWith("grain", StringComparison.Ordinal);
        var callers = isOneGrain ? 4 : 32;
        await OpenLoad.CapacityAsync(callers, number => CallAsync(system.Client, number), TimeSpan.FromSeconds(10));
        var capacity = await OpenLoad.CapacityAsync(callers, number => CallAsync(system.Client, number), TimeSpan.FromSeconds(5));

        await using var client = await system.ConnectImpatientlyAsync(ct);
        var factor = spike.EndsWith("x3", StringComparison.Ordinal) ? 3 : 10;
        var calls = await OpenLoad.RunAsync([(factor * capacity, SpikeSeconds), (capacity / 2, 2 * RecoverySeconds)], n => CallAsync(client, n), ct);

        // The first seconds are left out, because any queue serves its first calls in time.
        const int From = 10;
        var completed = calls.Count(call => call is { HasSucceeded: true, Ended: >= From and < SpikeSeconds }) / (double)(SpikeSeconds - From);
        var after = Array.FindAll(calls, call => call.Began >= SpikeSeconds + RecoverySeconds);
        return [spike, Invariant($"{capacity:N0}"), Invariant($"{100 * completed / capacity:N0}"), Percent(after, call => !call.HasSucceeded)];

        Task CallAsync(IGrainCaller grains, int number) => isOneGrain
            ? grains.Gateway("hot").Exclusive(before: 0, delayMs: 50, after: 1)
            : grains.Patient(Invariant($"p{number % (10 * Grains)}")).Work(computeMs: 50);
    }

    static string Percent(TimedCall[] calls, Func<TimedCall, bool> matches) => Invariant($"{100.0 * calls.Count(matches) / calls.Length:N1}");
}
