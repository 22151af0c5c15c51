using ActorCluster.Cli;
using Spectre.Console;

namespace ActorCluster.Sql.Tests.Fixture;

/// <summary>Runs actorctl in this process.</summary>
static class Commands
{
    public static async Task<(int Code, string Output)> RunAsync(
        string[] arguments, Dictionary<string, string>? variables = null, CancellationToken? ct = null)
    {
        using var text = new StringWriter { NewLine = "\n" };
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Out = new AnsiConsoleOutput(text) });
        var ctl = new ActorCtl(text, text, console, name => variables?.GetValueOrDefault(name)) { IsForPeople = false };
        return (await ctl.RunAsync(arguments, ct ?? Soon), text.ToString());
    }

    public static async Task<string> SucceedsAsync(params string[] arguments)
    {
        var (code, output) = await RunAsync(arguments);
        Assert.True(code == ActorCtl.Done, output);
        return output;
    }
}
