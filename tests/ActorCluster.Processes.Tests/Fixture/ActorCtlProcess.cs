using System.Diagnostics;
using System.Text;

namespace ActorCluster.Processes.Tests.Fixture;

/// <summary>Runs actorctl as a process of its own.</summary>
static class ActorCtlProcess
{
    public static async Task<(int Code, string Output, string Errors)> RunAsync(params string[] arguments)
    {
        var (code, output, errors) = await PipeAsync([], arguments);
        return (code, Encoding.UTF8.GetString(output), errors);
    }

    /// <summary>Runs a command that must succeed, and returns its output.</summary>
    public static async Task<string> SucceedAsync(params string[] arguments)
    {
        var (code, output, errors) = await RunAsync(arguments);
        Assert.True(code == 0, $"actorctl {string.Join(' ', arguments)} exited with {code}: {output}{errors}");
        return output;
    }

    /// <summary>Runs actorctl as in a shell pipeline, with binary input and output.</summary>
    public static async Task<(int Code, byte[] Output, string Errors)> PipeAsync(byte[] input, params string[] arguments)
    {
        using var process = Start(arguments);
        using var output = new MemoryStream();
        var reading = process.StandardOutput.BaseStream.CopyToAsync(output);
        var errors = process.StandardError.ReadToEndAsync();
        await process.StandardInput.BaseStream.WriteAsync(input);
        process.StandardInput.Close();
        await process.WaitForExitAsync().WaitAsync(ProcessCluster.Patience);
        await reading;
        return (process.ExitCode, output.ToArray(), await errors);
    }

    public static Process Start(params string[] arguments) => Process.Start(new ProcessStartInfo("dotnet", [Programs.Dll("actorctl"), .. arguments])
    {
        RedirectStandardInput = true,
        RedirectStandardOutput = true,
        RedirectStandardError = true,
    })!;
}
