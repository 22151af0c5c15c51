using System.Diagnostics;
using System.Reflection;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Finds and runs the programs that tests start as processes.</summary>
static class Programs
{
    public static string PathOf(string project, string assembly) =>
        Path.Combine(Metadata("RepositoryRoot"), project, "bin", Metadata("Configuration"), "net10.0", assembly);

    public static async Task<(int Code, string Output)> RunAsync(string program, string[] arguments)
    {
        using var process = Process.Start(new ProcessStartInfo(program, arguments) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        try
        {
            var output = await Task.WhenAll(process.StandardOutput.ReadToEndAsync(Soon), process.StandardError.ReadToEndAsync(Soon));
            await process.WaitForExitAsync(Soon);
            return (process.ExitCode, string.Concat(output));
        }
        finally
        {
            process.Kill();
        }
    }

    static string Metadata(string key) =>
        typeof(Programs).Assembly.GetCustomAttributes<AssemblyMetadataAttribute>().Single(a => a.Key == key).Value!;
}
