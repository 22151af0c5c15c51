using System.Diagnostics;

namespace ActorCluster.Testing.Commands;

/// <summary>A program of examples/, as a user runs it.</summary>
public static class Example
{
    /// <summary>Returns the path of an example built in the same configuration as this assembly.</summary>
    public static string Dll(string name) => Path.Combine(SourceTree.OutputOf($"examples/{name}"), name + ".dll");

    /// <summary>Starts an example in its output directory, next to its settings, and discards its output.</summary>
    public static Process Start(string name, params string[] arguments)
    {
        var process = Process.Start(new ProcessStartInfo("dotnet", [Dll(name), .. arguments])
        {
            RedirectStandardOutput = true,
            WorkingDirectory = Path.GetDirectoryName(Dll(name)),
        })!;
        process.OutputDataReceived += (_, _) => { };
        process.BeginOutputReadLine();
        return process;
    }

    /// <summary>Runs an example and asserts that it exits with code 0.</summary>
    /// <returns>The example's standard output.</returns>
    public static async Task<string> RunAsync(string name, IEnumerable<string> arguments, TimeSpan patience)
    {
        using var process = Process.Start(
            new ProcessStartInfo("dotnet", [Dll(name), .. arguments]) { RedirectStandardOutput = true, RedirectStandardError = true })!;
        try
        {
            var text = process.StandardOutput.ReadToEndAsync();
            var errors = process.StandardError.ReadToEndAsync();
            await process.WaitForExitAsync().WaitAsync(patience);
            Assert.True(process.ExitCode == 0, $"exit code {process.ExitCode}\n{await text}\n{await errors}");
            return await text;
        }
        finally
        {
            if (!process.HasExited) process.Kill(entireProcessTree: true);
        }
    }
}
