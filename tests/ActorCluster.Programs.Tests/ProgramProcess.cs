using System.Diagnostics;
using System.Text.Json;

namespace Programs;

/// <summary>Runs the <see cref="ProgramHost"/>, each time on the same data directory and address.</summary>
/// <param name="program">The text that selects the programs to run, or null.</param>
sealed class ProgramProcess(string? program = null) : IDisposable
{
    /// <summary>A large program prints nothing while it runs.</summary>
    static readonly TimeSpan LongestSilence = 5 * WaitTimeout;

    readonly DirectoryInfo _directory = Directory.CreateTempSubdirectory("actorcluster-programs-");
    readonly string _address = Ports.TakeAddress();

    /// <summary>Runs a process, which must succeed, and returns its output.</summary>
    static async Task<List<string>> ReadLinesAsync(ProcessStartInfo start)
    {
        start.RedirectStandardOutput = start.RedirectStandardError = true;
        using var process = Process.Start(start)!;
        try
        {
            var errors = process.StandardError.ReadToEndAsync();
            var lines = new List<string>();
            while (await process.StandardOutput.ReadLineAsync().WaitAsync(LongestSilence) is { } line) lines.Add(line);

            await process.WaitForExitAsync(Soon);
            var output = string.Join('\n', [.. lines.TakeLast(20), await errors]);
            Assert.True(process.ExitCode == 0, $"{start.FileName} {string.Join(' ', start.ArgumentList)} exited with {process.ExitCode}:\n{output}");
            return lines;
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }

    /// <summary>Runs a phase, and returns the records that it has printed.</summary>
    public async Task<IEnumerable<T>> RunAsync<T>(Phase phase)
    {
        var start = new ProcessStartInfo("dotnet", [typeof(ProgramProcess).Assembly.Location, _directory.FullName, _address, $"{phase}"]);
        start.Environment["TZ"] = phase == Phase.Restarted ? "Asia/Tokyo" : "Europe/Berlin";
        if (program is not null) start.Environment["PROGRAMS"] = program;

        // Only a measurement needs optimized code from the start, which takes longer to compile.
        if (phase == Phase.Scenarios) start.Environment["DOTNET_TieredCompilation"] = "1";
        return (await ReadLinesAsync(start)).Select(line => JsonSerializer.Deserialize<T>(line)!);
    }

    public void Dispose() => _directory.Delete(recursive: true);
}
