using System.CommandLine;
using ActorCluster.Client;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli.Transfer;

/// <summary><c>actorctl grain import</c> reads JSON Lines from a file or from standard input.</summary>
sealed class GrainImportCommand
{
    readonly ActorCtl _ctl;
    readonly ImportRunner _runner;
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grains" };

    readonly Argument<string> _file =
        new("file") { Description = "file to import, plain or compressed with gzip; - is standard input", DefaultValueFactory = _ => "-" };

    readonly Option<bool> _singlePass = new("--single-pass")
    {
        Description = "write while reading, up to the first bad line, instead of checking the whole input first",
    };

    readonly Option<uint> _fromLine = new("--from-line") { Description = "resume an interrupted import at this line", HelpName = "N" };
    readonly Option<bool> _allowNull = new("--allow-null") { Description = "accept null for non-nullable members of a state" };

    public GrainImportCommand(ActorCtl ctl)
    {
        (_ctl, _runner) = (ctl, new ImportRunner(ctl));
        const string description = "imports grains from JSON Lines, after checking every line";
        Root = ctl.Command("import", description, RunAsync, _kind, _file, _runner.Existing, _runner.DryRun, _singlePass, _fromLine, _allowNull);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var (kind, path) = (parsed.GetRequiredValue(_kind), parsed.GetRequiredValue(_file));
        if (Directory.Exists(path) && path != "-") throw new IOException($"'{path}' is a directory; specify a file. Nothing was imported.");
        await using var file = path == "-" ? _ctl.OpenInput() : File.OpenRead(path);
        var options = _runner.OptionsOf(parsed) with
        {
            SinglePass = parsed.GetValue(_singlePass),
            FromLine = parsed.GetValue(_fromLine),
            AllowNull = parsed.GetValue(_allowNull),
        };
        if (await _runner.RunAsync(client, kind, await DecodeAsync(file, ct), options, total: null, ct) is not { } result) return ActorCtl.Failed;
        _runner.Print(parsed, kind, result);
        return ActorCtl.Done;
    }

    static async Task<Stream> DecodeAsync(Stream file, CancellationToken ct)
    {
        try
        {
            return await ImportText.OpenAsync(file, null, ct);
        }
        catch (InvalidDataException e)
        {
            throw new FormatException($"The input is not JSON Lines: {e.Message.TrimEnd('.')}. Nothing was imported.", e);
        }
    }
}
