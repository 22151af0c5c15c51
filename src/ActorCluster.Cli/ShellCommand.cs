using System.CommandLine;
using System.CommandLine.Parsing;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli;

/// <summary><c>actorctl shell</c> runs commands interactively. The options that it is started with apply to every command.</summary>
sealed class ShellCommand
{
    const string Name = "shell";
    const string Prompt = "actorctl> ";

    readonly ActorCtl _ctl;

    public ShellCommand(ActorCtl ctl)
    {
        _ctl = ctl;
        Root = new Command(Name, "runs commands interactively until exit; the options given here apply to every command");
        Root.SetAction(RunAsync);
    }

    public Command Root { get; }

    /// <returns>The exit code of the first command that failed in a script, or of the last one that a user typed.</returns>
    async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        string[] common = [.. parsed.Tokens.Where(token => token.Type != TokenType.Command).Select(token => token.Value)];
        var result = ActorCtl.Done;
        var input = _ctl.Input ?? ImportText.ReaderOf(await ImportText.DecodeAsync(_ctl.OpenInput(), null, ct));
        while (!ct.IsCancellationRequested)
        {
            if (_ctl.IsForPeople) await _ctl.Output.WriteAsync(Prompt);
            var line = (await input.ReadLineAsync(ct))?.Trim(ShellWords.Separators);
            if (line is null or "exit" or "quit") break;
            if (line is "" or ['#', ..]) continue;
            var code = await RunLineAsync(common, line, ct);
            if (result == ActorCtl.Done || _ctl.CanPrompt) result = code;
        }

        return result;
    }

    async Task<int> RunLineAsync(string[] common, string line, CancellationToken ct)
    {
        try
        {
            if (line == Name) throw new FormatException("already in the shell; type exit to leave it");
            _ctl.IsInShell = true;
            return await _ctl.RunAsync([.. common, .. ShellWords.Of(line)], ct);
        }
        catch (FormatException e)
        {
            await _ctl.Errors.WriteLineAsync(e.Message);
            return ActorCtl.WrongUsage;
        }
        finally
        {
            _ctl.IsInShell = false;
        }
    }
}
