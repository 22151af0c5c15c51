using System.CommandLine;
using System.Text;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;

namespace ActorCluster.Cli.Import;

/// <summary><c>actorctl table import</c> reads DynamoDB JSON or CSV from files or from standard input.</summary>
sealed class ImportCommand
{
    /// <summary>The number of initial bytes from which the format and the delimiter are detected.</summary>
    const int SampleBytes = 64 * 1024;

    readonly ActorCtl _ctl;
    readonly Option<string> _table;

    readonly Argument<string[]> _files = new("files")
    {
        Description = "files to import in order, plain or compressed with gzip (default: standard input)",
        Arity = ArgumentArity.ZeroOrMore,
    };

    readonly Option<string?> _format = new("--format") { Description = "format of the input (default: json if it begins with { or [, else csv)" };

    readonly Option<Encoding?> _encoding = new("--encoding")
    {
        Description = "encoding of input without a byte order mark, such as windows-1252 (default: UTF-8)",
        HelpName = "NAME",
    };

    readonly Option<Dictionary<string, CellType>> _types = new("--type")
    {
        Description = "CSV: type of a column, which is S, N, B or BOOL; can be repeated (default: the type of a key, else S)",
        HelpName = "COLUMN=TYPE",
        Arity = ArgumentArity.OneOrMore,
    };

    readonly Option<string?> _decimalSeparator = new("--decimal-separator") { Description = "CSV: decimal separator of numbers (default: .)" };

    public ImportCommand(ActorCtl ctl, Option<string> table)
    {
        (_ctl, _table) = (ctl, table);
        _format.AcceptOnlyFromAmong("json", "csv");
        _decimalSeparator.AcceptOnlyFromAmong(".", ",");
        _encoding.CustomParser = result =>
        {
            if (FindEncoding(result.Tokens[0].Value) is { } encoding) return encoding;
            result.AddError($"--encoding '{result.Tokens[0].Value}' is unknown; expected a name such as utf-8, windows-1252 or shift_jis");
            return null;
        };
        _types.CustomParser = result =>
        {
            var types = new Dictionary<string, CellType>(StringComparer.Ordinal);
            foreach (var text in result.Tokens.Select(token => token.Value))
            {
                var at = text.LastIndexOf('=');
                if (at < 1 || CsvCells.TypeOf(text[(at + 1)..]) is not { } type || !types.TryAdd(text[..at], type))
                    result.AddError($"--type '{text}' is invalid; expected COLUMN=S, N, B or BOOL, once for each column");
            }

            return types;
        };
        const string description = "imports lines of DynamoDB JSON, or CSV with a header row";
        Root = ctl.Command("import", description, RunAsync, table, _files, _format, _encoding, _types, _decimalSeparator);
    }

    public Command Root { get; }

    async Task<int> RunAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var files = parsed.GetValue(_files) is { Length: > 0 } named ? named : ["-"];
        if (files.FirstOrDefault(file => file != "-" && !Path.Exists(file)) is { } missing)
            throw new FileNotFoundException($"The file '{missing}' does not exist. Nothing was imported.");
        if (files.FirstOrDefault(file => file != "-" && Directory.Exists(file)) is { } directory)
            throw new IOException($"'{directory}' is a directory; specify the files in it. Nothing was imported.");
        var (total, done, repeated) = (0L, 0, new RepeatedKeys());
        try
        {
            for (; done < files.Length; done++)
            {
                var name = files[done];
                await using var file = name == "-" ? _ctl.OpenInput() : File.OpenRead(name);
                var read = await ReaderOfAsync(parsed, file, ct);
                total += await ProgressBars.CountAsync(_ctl.ProgressConsole, progress => client.Tables.ImportRowsAsync(
                    parsed.GetRequiredValue(_table), table => repeated.TrackAsync(read(table), table, name), progress, ct));
            }
        }
        catch (Exception e) when (e is FormatException or IOException or UnauthorizedAccessException or TableCallException)
        {
            await _ctl.Errors.WriteLineAsync(Printable.Of(files[done] == "-" ? e.Message : $"{files[done]}: {e.Message}"));
            if (e.GetBaseException() is DecoderFallbackException)
                await _ctl.Errors.WriteLineAsync("Name the encoding of the input, such as --encoding windows-1252 or --encoding utf-16.");
            if (done > 0) await _ctl.Errors.WriteLineAsync($"The {total} item(s) of the {done} earlier file(s) were imported.");
            return ActorCtl.Failed;
        }
        finally
        {
            foreach (var line in repeated.Report()) await _ctl.Errors.WriteLineAsync(line);
        }

        return _ctl.Say(parsed, $"{total} item(s)");
    }

    async Task<Func<TableDefinition, IAsyncEnumerable<ImportRow>>> ReaderOfAsync(ParseResult parsed, Stream file, CancellationToken ct)
    {
        var (sample, text) = await OpenAsync(file, parsed.GetValue(_encoding), ct);
        var csv = new CsvOptions(parsed.GetValue(_types) ?? [], parsed.GetValue(_decimalSeparator)?[0]);
        var isJson = parsed.GetValue(_format) is { } format ? format == "json" : sample.TrimStart() is ['{' or '[', ..];
        if (!isJson) return table => CsvRows.ReadAsync(text, sample, table, csv);
        return csv is { Types.Count: 0, DecimalSeparator: null }
            ? _ => TableTransfer.ReadLinesAsync(text, ct)
            : throw new FormatException("--type and --decimal-separator apply only to CSV, and the input is JSON. Nothing was imported from it.");
    }

    static async Task<(string Sample, Stream Text)> OpenAsync(Stream file, Encoding? encoding, CancellationToken ct)
    {
        try
        {
            var (start, text) = await ImportText.PeekAsync(await ImportText.OpenAsync(file, encoding, ct), SampleBytes, ct);
            return (Encoding.UTF8.GetString(start), text);
        }
        catch (Exception e) when (e is InvalidDataException or DecoderFallbackException)
        {
            throw new FormatException($"{e.Message.TrimEnd('.')}. Nothing was imported from it.", e);
        }
    }

    static Encoding? FindEncoding(string name)
    {
        Encoding.RegisterProvider(CodePagesEncodingProvider.Instance);
        try
        {
            return Encoding.GetEncoding(name, EncoderFallback.ExceptionFallback, DecoderFallback.ExceptionFallback);
        }
        catch (Exception e) when (e is ArgumentException or NotSupportedException)
        {
            return null;
        }
    }
}
