using System.Diagnostics;
using System.Text.Json;

namespace Programs;

/// <summary>The measurements of all programs, from two processes that use the same data directory one after the other.</summary>
sealed class Report(ILookup<string, Measurement> first, ILookup<string, Measurement> restarted)
{
    static readonly Lazy<Task<Report>> OfThisBuild = new(() => MeasureAsync(typeof(Report).Assembly.Location));

    public static Task<Report> Current => OfThisBuild.Value;

    public static async Task<Report> MeasureAsync(string assembly, string? program = null)
    {
        var directory = Directory.CreateTempSubdirectory("actorcluster-programs-");
        string[] arguments = [assembly, directory.FullName, Ports.TakeAddress()];
        try
        {
            var before = await RunAsync([.. arguments, "first"], "Europe/Berlin", program);
            return new(before, await RunAsync([.. arguments, "restarted"], "Asia/Tokyo", program));
        }
        finally
        {
            directory.Delete(recursive: true);
        }
    }

    public string[] Errors(string program) => [.. Of(program).Select(run => run.Error).OfType<string>()];

    public string[] Warnings(string program) => [.. Of(program).SelectMany(run => run.Warnings).Distinct()];

    /// <summary>Adds the allocations before and after the restart. Taking the minimum omits the round for warm-up.</summary>
    public long Kibibytes(string program, int scale) =>
        new[] { first, restarted }.Sum(process => process[program].Where(run => run.Scale == scale).Min(run => run.Bytes)) / 1024;

    IEnumerable<Measurement> Of(string program) => first[program].Concat(restarted[program]);

    static async Task<ILookup<string, Measurement>> RunAsync(string[] arguments, string timeZone, string? program)
    {
        var start = new ProcessStartInfo("dotnet", arguments) { RedirectStandardOutput = true, RedirectStandardError = true };
        start.Environment["TZ"] = timeZone;
        if (program is not null) start.Environment["PROGRAMS"] = program;
        using var process = Process.Start(start)!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync();
            var measurements = new List<Measurement>();
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(2 * WaitTimeout) is { } line)
                measurements.Add(JsonSerializer.Deserialize<Measurement>(line)!);

            await process.WaitForExitAsync(Soon);
            Assert.True(process.ExitCode == 0, $"The node exited with {process.ExitCode}:\n{await errors}");
            return measurements.ToLookup(measurement => measurement.Program);
        }
        finally
        {
            process.Kill();
        }
    }
}
