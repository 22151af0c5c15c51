using Spectre.Console;

namespace ActorCluster.Cli.Tests;

static class TokenCommandLine
{
    /// <summary>Runs actorctl with a token, and returns its output and its errors as one text.</summary>
    public static async Task<(int Code, string Output)> RunAsync(this InProcessCluster cluster, string token, params string[] args)
    {
        using var output = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(output), Ansi = AnsiSupport.No });
        console.Profile.Width = 400;
        var ctl = new ActorCtl(output, output, console, name => name == "ACTORCLUSTER_TOKEN" ? cluster.TokenOf(token) : null);
        var code = await ctl.RunAsync(["--seeds", string.Join(',', cluster.Addresses), "--timeout", "60", .. args], Soon);
        return (code, output.ToString());
    }
}
