using System.Text.Json;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Programs.Hosting;

/// <summary>
/// Runs the programs of one <see cref="Phase"/> one at a time, and prints a record per line. The arguments are the data directory, the node's
/// address and the phase.
/// </summary>
static class ProgramHost
{
    /// <summary>The first round pays the one-time costs, such as reflection over the programs' types.</summary>
    static readonly int[] Rounds = [1, .. Run.Scales];

    static Task Main(string[] args)
    {
        var (site, phase) = (new Site(Directory: args[0], Address: args[1]), Enum.Parse<Phase>(args[2]));
        return phase == Phase.Scenarios ? RunScenariosAsync(site) : RunProgramsAsync(site, phase == Phase.Restarted);
    }

    static async Task RunScenariosAsync(Site site)
    {
        foreach (var scenario in Scenario.Selected)
        {
            try
            {
                var own = site with { Directory = Path.Combine(site.Directory, scenario.Name) };
                Print(new ProgramResult(scenario.Name, await Task.Run(() => scenario.RunAsync(own)).WaitAsync(Site.Timeout), Error: null));
            }
            catch (Exception e)
            {
                Print(new ProgramResult(scenario.Name, $"throws {e.GetType().Name}", e.ToString()));
            }
        }
    }

    static async Task RunProgramsAsync(Site site, bool isRestarted)
    {
        var programs = CorrectProgram.Selected.ToList();
        var log = new WarningLog();
        using var host = Build(site, isRestarted, log);
        await host.StartAsync();
        Print(new Measurement(Measurement.Startup, Scale: 1, Bytes: 0, Error: null, log.Take()));

        foreach (var (round, scale) in Rounds.Index())
        {
            foreach (var program in programs.ToArray())
            {
                var measurement = await MeasureAsync(program, new Run(host.Services, $"run{round}", scale, isRestarted), log);
                Print(measurement);
                if (measurement.Error is not null) programs.Remove(program);
            }
        }

        await host.StopAsync();
    }

    static IHost Build(Site site, bool isRestarted, WarningLog log)
    {
        var builder = Site.CreateBuilder();
        builder.Logging.AddProvider(log);
        CorrectProgram.AddAll(site.AddNode(builder.Services), isRestarted);
        return builder.Build();
    }

    static async Task<Measurement> MeasureAsync(CorrectProgram program, Run run, WarningLog log)
    {
        var before = GC.GetTotalAllocatedBytes(precise: true);
        var error = await Record.ExceptionAsync(() => program.RunAsync(run).WaitAsync(Site.Timeout));
        var bytes = GC.GetTotalAllocatedBytes(precise: true) - before;
        return new(program.Name, run.Scale, bytes, error?.ToString(), log.Take());
    }

    static void Print<T>(T record) => Console.WriteLine(JsonSerializer.Serialize(record));
}
