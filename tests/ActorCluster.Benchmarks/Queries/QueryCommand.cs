using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.SteadyState;
using ActorCluster.Grains;

namespace ActorCluster.Benchmarks.Queries;

/// <summary>The <c>query</c> command.</summary>
static class QueryCommand
{
    /// <summary>The maximum cost of a query, relative to the same query on the first size.</summary>
    const double MaxRatio = 2;

    const int Results = 10, Partitions = 16, Callers = 4, Writers = 512;

    public static Command Make(BenchmarkPlace place)
    {
        var grains = new Option<string>("--grains") { Description = "numbers of stored grains", DefaultValueFactory = _ => "10000,1000000" };
        var store = new Option<StatePlace>("--grains-on") { Description = "where the rows are kept", DefaultValueFactory = _ => StatePlace.Memory };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("query", "Measures how the cost of an indexed query depends on the number of grains.")
        {
            grains.ListInRange(100, 5_000_000), store,
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule) = (Conditions.Of(place.Root), timing.Read(parsed));
            await using var node = await StartAsync(directory, parsed.GetValue(store), ct);
            var (rows, stored, first) = (new List<string[]>(), 0, default(double?));
            foreach (var size in OptionChecks.Numbers(parsed.GetValue(grains)!).Order())
            {
                progress($"{size} grains: writing");
                var writers = new ParallelOptions { MaxDegreeOfParallelism = Writers, CancellationToken = ct };
                await Parallel.ForAsync(stored, size, writers, (number, _) => new(node.Grains.Ticket($"t{number}").Put(TicketOf(number))));
                var meter = new CallMeter($"{size} grains", _ => Task.FromResult(Usage.OfThisProcess()), schedule, progress);
                var cost = (await meter.MeasureAsync([new CallLoad("query", Callers, call => QueryAsync(node.Grains, size, call))], ct))[0];
                var cpu = cost.Servers.CpuMicros;
                var verdict = Cells.AtMost(cpu / (first ?? cpu), first is null ? null : MaxRatio);
                rows.Add([Cells.Number(size), Cells.Number(cost.PerSecond), Cells.Number(cpu), .. verdict]);
                (stored, first) = (size, first ?? cpu);
            }

            var setup = $"One node with {Partitions} partitions (GrainsOn = {parsed.GetValue(store)}), and {Callers} callers on it; {schedule.Text}";
            return [new Report([conditions.Text, setup], ["Grains", "Queries/s", "CPU, µs", "CPU ratio", "Required", "Met"], rows)];
        }, ct));
        return command;
    }

    static Ticket TicketOf(long number) => new() { IsOpen = number % 2 == 0, Due = DateTimeOffset.UnixEpoch.AddSeconds(number) };

    /// <summary>Reads and checks ten tickets. The queries start all over the index, so that no cache holds all their rows.</summary>
    static async Task QueryAsync(IGrainCaller grains, int size, long call)
    {
        var start = 2 * (call * 104_729 % ((size / 2) - Results));
        var from = TicketOf(start).Due;
        var found = await grains.Query<Ticket>("ticket").Where(t => t.IsOpen && t.Due >= from).OrderBy(t => t.Due).Take(Results).ToListAsync();
        if (!found.Select(ticket => ticket.State).SequenceEqual(Enumerable.Range(0, Results).Select(i => TicketOf(start + (2 * i)))))
            throw new InvalidOperationException($"The query from ticket {start} returned the wrong tickets.");
    }

    static async Task<ClusterNode> StartAsync(string directory, StatePlace store, CancellationToken ct)
    {
        var address = SteadyNode.FreeAddress();
        var options = new ActorClusterOptions { Name = "n1", Listen = address, Seeds = [address], Expect = 1, Partitions = Partitions };
        (options.DataDirectory, options.GrainsOn, options.RequestTimeout) = (Path.Combine(directory, "n1"), store, TimeSpan.FromMinutes(1));
        var kinds = new GrainKinds().Add<TicketGrain>("ticket", new GrainKindOptions { Idle = TimeSpan.FromSeconds(1) });
        var node = new ClusterNode(options, new ClusterNodeSetup { Kinds = kinds });
        await node.StartAsync();
        await node.Joined.WaitAsync(ct);
        return node;
    }
}
