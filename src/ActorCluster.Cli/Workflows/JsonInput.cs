using System.CommandLine;
using System.Text.Json;

namespace ActorCluster.Cli.Workflows;

/// <summary>Reads one JSON value from an argument, a file or standard input.</summary>
sealed class JsonInput(ActorCtl ctl)
{
    static readonly JsonDocumentOptions Strict = new() { AllowDuplicateProperties = false, MaxDepth = 512 };

    readonly Argument<string?> _json =
        new("json") { Description = "the value as JSON; - reads it from standard input", Arity = ArgumentArity.ZeroOrOne };
    readonly Option<string?> _file = new("--file") { Description = "file that contains the JSON", HelpName = "PATH" };

    /// <summary>Adds the argument and the option to a command. An optional value that is omitted is an empty object.</summary>
    public Command AddTo(Command command, bool isOptional = false)
    {
        command.Add(_json);
        command.Add(_file);
        command.Validators.Add(result =>
        {
            var hasArgument = result.GetResult(_json) is { Tokens.Count: > 0 };
            var hasFile = result.GetResult(_file) is not null;
            if (hasArgument == hasFile && (hasFile || !isOptional)) result.AddError("Specify the JSON either as an argument or with --file.");
        });
        return command;
    }

    /// <exception cref="FormatException">The input is too long, or is not one JSON value.</exception>
    public async Task<string> ReadAsync(ParseResult parsed, CancellationToken ct)
    {
        var argument = parsed.GetValue(_json);
        var file = argument is "-" ? argument : parsed.GetValue(_file);
        var source = file switch { null => "The argument", "-" => "Standard input", _ => $"'{file}'" };
        try
        {
            var json = file is null ? argument ?? "{}" : await TextInput.ReadFileAsync(ctl, file, ct);
            return JsonElement.Parse(json, Strict).GetRawText();
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            var hint = file is null ? " Put a string in double quotes, and use --file for a file." : "";
            throw new FormatException($"{source} is not valid JSON: {e.Message}{hint}", e);
        }
    }
}
