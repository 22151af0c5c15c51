using System.CommandLine;
using ActorCluster.Benchmarks.Calls;
using ActorCluster.Benchmarks.Limits;
using ActorCluster.Benchmarks.Reports;

namespace ActorCluster.Benchmarks.Shapes;

/// <summary>The <c>shapes</c> command.</summary>
static class ShapesCommand
{
    public static Command Make(BenchmarkPlace place)
    {
        string[] names = [.. Shape.All.Select(shape => shape.Name)];
        var rows = new Option<string>("--rows") { Description = "rows to measure", DefaultValueFactory = _ => string.Join(',', names) };
        var systems = Comparison.SystemsOption();
        var baseline = Comparison.BaselineOption();
        var (timing, shared) = (new ScheduleOptions(), new SharedOptions());
        var command = new Command("shapes", "Compares small, hot, large and read-heavy typed grains with Orleans on PostgreSQL.")
        {
            rows.ListOf(names),
            systems,
            baseline,
        };
        timing.AddTo(command);
        shared.AddTo(command);
        command.SetAction((parsed, ct) => shared.RunAsync(parsed, place, async (directory, progress) =>
        {
            var (conditions, schedule) = (Conditions.Of(place.Root), timing.Read(parsed));
            var (selected, measured) = (parsed.GetValue(rows)!.Split(','), parsed.GetValue(systems)!.Split(','));
            Shape[] shapes = [.. Shape.All.Where(shape => selected.Contains(shape.Name, StringComparer.Ordinal))];
            await using var comparison = new Comparison(directory, schedule, progress) { BaselineProgram = parsed.GetValue(baseline)?.FullName };
            var results = await comparison.MeasureAsync(measured, (system, _) => ShapeLoad.PrepareAsync(system, shapes, ct), ct);
            return [.. ShapesReport.Of($"{conditions.Text}, {DiskFileSystem.Of(directory)}", schedule, results)];
        }, ct));
        return command;
    }
}
