using System.Diagnostics;

namespace EdgeControlPlane.Tests;

/// <summary>Runs three control-plane nodes as separate processes, and kills one while clients keep working.</summary>
public sealed class KillTests
{
    static readonly string Kills = Environment.GetEnvironmentVariable("EDGE_KILLS") ?? "1";

    [LongFact("EDGE_KILLS")]
    public async Task Nothing_that_was_acknowledged_is_lost_or_done_twice()
    {
        var story = Path.Combine(SourceTree.OutputOf("examples/Edge/EdgeStory"), "EdgeStory.dll");
        using var process = Process.Start(new ProcessStartInfo("dotnet", [story, "--kills", Kills]) { RedirectStandardOutput = true })!;
        var told = await process.StandardOutput.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, told);
    }
}
