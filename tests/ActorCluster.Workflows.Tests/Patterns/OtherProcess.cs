using System.Diagnostics;
using System.Globalization;
using ActorCluster.Workflows.Tests.Generated;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>Replays the histories of generated workflows in a new process, whose strings have other hashes.</summary>
static class OtherProcess
{
    public const string Paused = "paused";

    /// <summary>Returns the result of each replay, or <see cref="Paused"/>.</summary>
    public static async Task<string[]> ReplayAsync(IEnumerable<(ulong Seed, WorkflowHistory History)> runs)
    {
        var host = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        var program = typeof(OtherProcess).Assembly.Location;
        var start = new ProcessStartInfo(host, [program]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        var output = process.StandardOutput.ReadToEndAsync();
        foreach (var (seed, history) in runs) await process.StandardInput.WriteLineAsync($"{seed} {history.ToJson().ReplaceLineEndings("")}");
        process.StandardInput.Close();
        await process.WaitForExitAsync(Soon);
        Assert.Equal(0, process.ExitCode);
        return (await output).Split(Environment.NewLine, StringSplitOptions.RemoveEmptyEntries);
    }

    static void Main()
    {
        while (Console.ReadLine()?.Split(' ', 2) is [var seed, var history])
            Console.WriteLine(Replay(Part.Generate(ulong.Parse(seed, CultureInfo.InvariantCulture)), WorkflowHistory.Parse(history)));
    }

    static string Replay(Part[] parts, WorkflowHistory history)
    {
        var around = new Surroundings(new Witness(), StringComparer.Ordinal, IsDeployed: true, () => throw new UnreachableException());
        var result = "no result";
        try
        {
            WorkflowReplay.Verify(history, new PatternWorkflow(async (flow, _) => result = await new PatternCode(flow, around).RunAsync(parts)));
            return result;
        }
        catch (WorkflowReplayException)
        {
            return Paused;
        }
    }
}
