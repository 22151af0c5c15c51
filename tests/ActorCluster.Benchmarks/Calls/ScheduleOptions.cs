using System.CommandLine;

namespace ActorCluster.Benchmarks.Calls;

/// <summary>The command-line options that define a <see cref="Schedule"/>.</summary>
sealed class ScheduleOptions
{
    readonly Option<double> _seconds = new("--seconds") { Description = "seconds per run", DefaultValueFactory = _ => 4 };
    readonly Option<int> _runs = new("--runs") { Description = "runs per row, whose median is reported", DefaultValueFactory = _ => 3 };
    readonly Option<double> _warmUp =
        new("--warm-up") { Description = "seconds of warm-up for all rows of a system together", DefaultValueFactory = _ => 120 };

    public void AddTo(Command command)
    {
        command.Add(_seconds.InRange(0.1, 3600));
        command.Add(_runs.InRange(1, 100));
        command.Add(_warmUp.InRange(0, 600));
    }

    public Schedule Read(ParseResult parsed) =>
        new(TimeSpan.FromSeconds(parsed.GetValue(_warmUp)), TimeSpan.FromSeconds(parsed.GetValue(_seconds)), parsed.GetValue(_runs));
}
