using System.CommandLine;
using System.Text;
using System.Text.Json;
using ActorCluster.Cli.Queries;
using ActorCluster.Cli.Rendering;
using ActorCluster.Cli.Rewinds;
using ActorCluster.Cli.Transfer;
using ActorCluster.Client;
using Spectre.Console;

namespace ActorCluster.Cli.Grains;

/// <summary><c>actorctl grain …</c> calls grains of any kind with JSON.</summary>
sealed class GrainCommands
{
    readonly ActorCtl _ctl;
    readonly Argument<string> _kind = new("kind") { Description = "kind of the grain, e.g. counter" };
    readonly Argument<string> _identity = new("identity") { Description = "identity of the grain" };
    readonly Argument<string> _method = new("method") { Description = "method to call; actorctl grain kinds lists the methods" };
    readonly Argument<string> _message =
        new("json") { Description = "the method's arguments as JSON; - reads them from standard input", DefaultValueFactory = _ => "" };
    readonly Option<string?> _key = new("--idempotency-key")
    {
        Description = "idempotency key: a retry with the same key is not executed again and returns the first response",
        HelpName = "KEY",
    };
    readonly Option<string?> _httpPath = new("--http-path")
    {
        Description = "path under which an application or a proxy serves the HTTP API, e.g. /cluster",
        HelpName = "PATH",
    };

    public GrainCommands(ActorCtl ctl)
    {
        _ctl = ctl;
        _key.Validators.Add(result =>
        {
            if (result.Tokens is [var key] && key.Value.AsSpan().ContainsAnyExceptInRange(' ', '~'))
                result.AddError("--idempotency-key must consist of printable ASCII characters");
        });
        _httpPath.Validators.Add(result =>
        {
            if (result.Tokens is [var path] && path.Value.AsSpan().ContainsAny(":?#"))
                result.AddError("--http-path must be a path such as /cluster, without a host or a query");
        });
        Root = new Command("grain", "calls grains of any kind")
        {
            ctl.Command("call", "calls a method and prints its result", CallAsync, _kind, _identity, _method, _message, _key, _httpPath),
            ctl.Command("kinds", "lists all kinds with their methods and parameters", KindsAsync, _httpPath),
            new GrainExportCommand(ctl).Root,
            new GrainImportCommand(ctl).Root,
            new Repair.GrainMigrateCommand(ctl, TimeProvider.System).Root,
            new GrainRestoreCommand(ctl).Root,
            new OrleansImportCommand(ctl).Root,
        };
        new QueryCommands(ctl).AddTo(Root);
        foreach (var command in new Repair.RepairCommands(ctl).All) Root.Subcommands.Add(command);
    }

    public Command Root { get; }

    async Task<int> CallAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var message = Encoding.UTF8.GetBytes(await TextInput.ReadArgumentAsync(_ctl, parsed.GetRequiredValue(_message), ct));
        var names = new[] { _kind, _identity, _method }.Select(argument => Uri.EscapeDataString(parsed.GetRequiredValue(argument)));
        var path = $"{GrainsPath(parsed)}/{string.Join('/', names)}";
        return Show(parsed, await _ctl.HttpOf(client, parsed).SendAsync(path, message, parsed.GetValue(_key), ct));
    }

    async Task<int> KindsAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var answer = await _ctl.HttpOf(client, parsed).SendAsync(GrainsPath(parsed), null, null, ct);
        if (_ctl.IsJson(parsed)) return Show(parsed, answer);
        using var description = JsonDocument.Parse(answer);
        _ctl.Console.Write(TableOf(description.RootElement));
        return ActorCtl.Done;
    }

    string GrainsPath(ParseResult parsed)
    {
        var prefix = parsed.GetValue(_httpPath)?.Split('/', StringSplitOptions.RemoveEmptyEntries) ?? [];
        return string.Concat(prefix.Select(segment => "/" + Uri.EscapeDataString(segment))) + "/v1/grains";
    }

    internal static FittingTable TableOf(JsonElement description)
    {
        var table = new FittingTable(["Kind", "Method", "Takes"]) { LeavesOut = ["Takes"] };
        foreach (var kind in description.GetProperty("kinds").EnumerateArray())
        {
            // "actorctl topics" manages these kinds, whose long names would leave no room for the parameters of the others.
            if (kind.GetProperty("kind").GetString() is Calls.TopicShards.Kind or Calls.TopicShards.CatalogKind) continue;
            foreach (var method in kind.GetProperty("methods").EnumerateArray())
                table.AddRow(
                    new Text(kind.GetProperty("kind").GetString()!),
                    new Text(method.GetProperty("name").GetString()!),
                    new Text(Outline(method.GetProperty("takes"))));
        }

        return table;
    }

    /// <summary>Summarizes a JSON schema: <c>{amount: integer}</c>.</summary>
    static string Outline(JsonElement schema)
    {
        if (schema.ValueKind != JsonValueKind.Object) return "";
        if (schema.TryGetProperty("properties", out var properties))
            return $"{{{string.Join(", ", properties.EnumerateObject().Select(p => $"{p.Name}: {Outline(p.Value)}"))}}}";
        if (!schema.TryGetProperty("type", out var type)) return "any";
        return type.ValueKind == JsonValueKind.Array ? string.Join(" or ", type.EnumerateArray().Select(t => t.GetString())) : type.GetString()!;
    }

    int Show(ParseResult parsed, string json)
    {
        if (json.Length > 0) _ctl.Output.WriteLine(_ctl.IsJson(parsed) ? json : JsonText.Of(JsonElement.Parse(json)));
        return ActorCtl.Done;
    }
}
