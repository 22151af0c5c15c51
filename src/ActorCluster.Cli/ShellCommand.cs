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

    /// <returns>The exit code of the last command.</returns>
    async Task<int> RunAsync(ParseResult parsed, CancellationToken ct)
    {
        string[] common = [.. parsed.Tokens.Where(token => token.Type != TokenType.Command).Select(token => token.Value)];
        var last = ActorCtl.Done;
        var input = _ctl.Input ?? ImportText.ReaderOf(await ImportText.DecodeAsync(_ctl.OpenInput(), null, ct));
        while (!ct.IsCancellationRequested)
        {
            if (_ctl.IsForPeople) await _ctl.Output.WriteAsync(Prompt);
            var line = (await input.ReadLineAsync(ct))?.Trim(ShellWords.Separators);
            if (line is null or "exit" or "quit") break;
            if (line is "" or ['#', ..]) continue;
            if (line == Name) await _ctl.Errors.WriteLineAsync("already in the shell; type exit to leave it");
            else last = await RunLineAsync(common, line, ct);
        }

        return last;
    }

    async Task<int> RunLineAsync(string[] common, string line, CancellationToken ct)
    {
        try
        {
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
