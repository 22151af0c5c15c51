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
        var rows = new Option<string>("--rows")
        {
            Description = "rows to measure; long-tail is not among the defaults, because it first stores gigabytes",
            DefaultValueFactory = _ => string.Join(',', names.Except([CustomerRow.LongTail.Name])),
        };
        var stored = new Option<int>("--stored") { Description = "customers in the long-tail row", DefaultValueFactory = _ => 1_000_000 };
        var systems = Comparison.SystemsOption();
        var baseline = Comparison.BaselineOption();
        var mutable = new Option<bool>("--mutable") { Description = "use a state of mutable classes instead of immutable records" };
        var unusual = new Option<bool>("--unusual") { Description = "add a local time, a sorted dictionary and an ignored flag to the records" };
        var endpoints = new Option<bool>("--endpoints") { Description = "call the grains from ASP.NET Core endpoints inside the servers" };
        var rate = new Option<int>("--rate") { Description = "calls per second in the latency row", DefaultValueFactory = _ => 1000 };
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("customers", "Compares an ordinary application with Orleans on PostgreSQL.")
        {
            rows.ListOf(names), systems, baseline, mutable, unusual, endpoints, rate.InRange(10, 100_000), stored.InRange(1, 100_000_000),
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var conditions = $"{Conditions.Of(place.Root).Text}, {DiskFileSystem.Of(directory)}";
            var schedule = timing.Read(parsed);
            var style = parsed.GetValue(unusual) ? StateStyle.Unusual : parsed.GetValue(mutable) ? StateStyle.Classes : StateStyle.Records;
            var settings = new CustomerSettings(style, parsed.GetValue(endpoints)) { LongTail = parsed.GetValue(stored) };
            CustomerRow[] selected = [.. names.Intersect(parsed.GetValue(rows)!.Split(',')).Select(CustomerRow.Named)];
            var benchmark = new CustomersBenchmark(directory, parsed.GetValue(systems)!.Split(','), settings, schedule, progress)
            {
                BaselineProgram = parsed.GetValue(baseline)?.FullName,
                Rate = parsed.GetValue(rate),
            };
            var results = await benchmark.RunAsync(selected, ct);
            return [.. CustomersReport.Of(ComparisonTables.Preface(conditions, schedule), settings, parsed.GetValue(rate), results)];
        }, ct));
        return command;
    }
}
