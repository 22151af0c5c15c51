using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;
using ActorCluster.Benchmarks.Shapes;

namespace ActorCluster.Benchmarks.Customers;

/// <summary>The <c>customers</c> command.</summary>
static class CustomersCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        string[] names = [.. CustomerRow.All.Select(row => row.Name)];
        var rows = new Option<string>("--rows") { Description = "rows to measure", DefaultValueFactory = _ => string.Join(',', names) };
        var systems = Comparison.SystemsOption();
        var baseline = Comparison.BaselineOption();
        var mutable = new Option<bool>("--mutable") { Description = "use a state of mutable classes instead of immutable records" };
        var unusual = new Option<bool>("--unusual") { Description = "add a local time, a sorted dictionary and an ignored flag to the records" };
        var endpoints = new Option<bool>("--endpoints") { Description = "call the grains from ASP.NET Core endpoints inside the servers" };
        var rate = new Option<int>("--rate") { Description = "calls per second in the latency row", DefaultValueFactory = _ => 1000 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("customers", "Compares an ordinary application with Orleans on PostgreSQL.")
        {
            rows.ListOf(names), systems, baseline, mutable, unusual, endpoints, rate.InRange(10, 100_000),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = $"{Conditions.Of(place.Root).Text}, {DiskFileSystem.Of(directory)}";
            var schedule = timing.Read(parsed);
            var style = parsed.GetValue(unusual) ? StateStyle.Unusual : parsed.GetValue(mutable) ? StateStyle.Classes : StateStyle.Records;
            var settings = new CustomerSettings(style, parsed.GetValue(endpoints));
            CustomerRow[] selected = [.. names.Intersect(parsed.GetValue(rows)!.Split(',')).Select(CustomerRow.Named)];
            using var benchmark = new CustomersBenchmark(settings, selected, parsed.GetValue(rate), progress)
            {
                BaselineProgram = parsed.GetValue(baseline)?.FullName,
            };
            var results = await benchmark.RunAsync(directory, parsed.GetValue(systems)!.Split(','), schedule, ct);
            return [.. CustomersReport.Of(ComparisonTables.Preface(conditions, schedule), settings, parsed.GetValue(rate), results)];
        }, ct));
        return command;
    }
}
