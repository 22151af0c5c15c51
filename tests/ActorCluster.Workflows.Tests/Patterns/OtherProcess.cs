using System.Diagnostics;
using System.Globalization;
using ActorCluster.Workflows.Tests.Generated;

namespace ActorCluster.Workflows.Tests.Patterns;

/// <summary>Replays the histories of workflows in a new process, which has other string hashes and another time zone.</summary>
static class OtherProcess
{
    public const string Paused = "paused";

    /// <summary>Returns the result of each replay, or <see cref="Paused"/>.</summary>
    public static async Task<string[]> ReplayAsync(IEnumerable<(string SeedOrName, WorkflowHistory History)> runs)
    {
        var host = Environment.GetEnvironmentVariable("DOTNET_HOST_PATH") ?? "dotnet";
        var program = typeof(OtherProcess).Assembly.Location;
        var start = new ProcessStartInfo(host, [program]) { RedirectStandardInput = true, RedirectStandardOutput = true };
        start.Environment["TZ"] = "Etc/GMT+11";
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
            Console.WriteLine(Replay(CodeOf(seed), WorkflowHistory.Parse(history)));
    }

    static Script CodeOf(string seed)
    {
        if (seed == nameof(OtherValueTests.BookHoursAsync)) return OtherValueTests.BookHoursAsync;
        var parts = Part.Generate(ulong.Parse(seed, CultureInfo.InvariantCulture));
        var around = new Surroundings(new Witness(), StringComparer.Ordinal, IsDeployed: true, () => throw new UnreachableException());
        return (flow, _) => new PatternCode(flow, around).RunAsync(parts);
    }

    static string Replay(Script code, WorkflowHistory history)
    {
        var result = "no result";
        Script observed = async (flow, input) => result = await code(flow, input);
        try
        {
            WorkflowReplay.Verify(history, code == OtherValueTests.BookHoursAsync ? new Scripted(observed) : new PatternWorkflow(observed));
            return result;
        }
        catch (WorkflowReplayException)
        {
            return Paused;
        }
    }
}
