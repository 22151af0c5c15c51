using System.Text.Json;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Programs.Hosting;

/// <summary>
/// Runs the programs one at a time on a production node, and prints a <see cref="Measurement"/> per line. The arguments are the data directory, the
/// node's address, and "first" or "restarted".
/// </summary>
static class ProgramHost
{
    /// <summary>The first round pays the one-time costs, such as reflection over the programs' types.</summary>
    static readonly int[] Rounds = [1, .. Run.Scales];

    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);

    static async Task Main(string[] args)
    {
        var isRestarted = args[2] == "restarted";
        var programs = CorrectProgram.Selected.ToList();
        var log = new WarningLog();
        using var host = Build(directory: args[0], address: args[1], isRestarted, log);
        await host.StartAsync();
        Print(new(Measurement.Startup, Scale: 1, Bytes: 0, Error: null, log.Take()));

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

    static IHost Build(string directory, string address, bool isRestarted, WarningLog log)
    {
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Production });
        builder.Logging.AddProvider(log);
        builder.Services.AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Seeds, node.Expect) = ("programs", address, [address], 1);
            (node.DataDirectory, node.Partitions, node.ReplicationFactor) = (directory, 1, 1);
            node.RequestTimeout = Timeout;

            // A snapshot would charge the data of all programs to one of them.
            node.SnapshotEntries = 10_000_000;
        });
        foreach (var program in CorrectProgram.All) program.Configure(builder.Services, isRestarted);
        builder.Services.AddGrains(typeof(ProgramHost).Assembly).AddSingleton<Approvals>();
        return builder.Build();
    }

    static async Task<Measurement> MeasureAsync(CorrectProgram program, Run run, WarningLog log)
    {
        var before = GC.GetTotalAllocatedBytes(precise: true);
        var error = await Record.ExceptionAsync(() => program.RunAsync(run).WaitAsync(Timeout));
        var bytes = GC.GetTotalAllocatedBytes(precise: true) - before;
        return new(program.Name, run.Scale, bytes, error?.ToString(), log.Take());
    }

    static void Print(Measurement measurement) => Console.WriteLine(JsonSerializer.Serialize(measurement));
}
