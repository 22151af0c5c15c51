using System.CommandLine;
using System.Text.Encodings.Web;
using System.Text.Json;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Links.Access;
using ActorCluster.Protocol.Access;
using Spectre.Console;
using Spectre.Console.Rendering;

namespace ActorCluster.Cli;

/// <summary><c>actorctl token</c> manages tokens, and <c>actorctl audit</c> shows the audit log.</summary>
sealed class TokenCommands
{
    readonly TextWriter _output;
    readonly TextWriter _errors;
    readonly IAnsiConsole _console;
    readonly Option<bool> _json;
    readonly Argument<string> _name = new("name") { Description = "name of the token" };
    readonly Option<AccessRole> _role = new("--role")
    {
        Description = "reader, writer (can also read), application (a writer that can host grains) or operator (full access)",
        HelpName = "ROLE",
        Required = true,
    };
    readonly Option<string[]> _keys = new("--keys") { Description = "allow only keys with this prefix; can be repeated", HelpName = "PREFIX" };
    readonly Option<string[]> _tables = new("--table") { Description = "allow only this table; can be repeated", HelpName = "NAME" };
    readonly Option<string[]> _kinds = new("--kind")
    {
        Description = "allow only grains of this kind, or for an application, only the hosting of this kind; can be repeated",
        HelpName = "KIND",
    };
    readonly Option<string?> _rate = new("--rate") { Description = "rate limit on each node, e.g. 100/s", HelpName = "N/s|m|h" };
    readonly Option<TimeSpan?> _expires = KvCommands.Time("--expires", "lifetime of the token, e.g. 720h (default: no expiration)");
    readonly Option<TimeSpan?> _keepOld = KvCommands.Time(
        "--keep-old",
        "how long the old secret remains valid, e.g. 1h (default: it is invalid immediately)");
    readonly Option<int> _limit =
        new("--limit") { Description = "number of recent entries to show", HelpName = "COUNT", DefaultValueFactory = _ => 100 };

    public TokenCommands(TextWriter output, TextWriter errors, IAnsiConsole console, Option<bool> json, ClusterCommand command)
    {
        (_output, _errors, _console, _json) = (output, errors, console, json);
        _role.Validators.Add(static role =>
        {
            // The parser would combine a list of roles, and reader plus writer has the value of operator.
            if (role.Tokens is [{ Value: var text }] && text.Contains(',', StringComparison.Ordinal))
                role.AddError($"--role is \"{text}\"; expected one of reader, writer, application and operator");
        });
        _role.CompletionSources.Clear();
        _role.CompletionSources.Add("reader", "writer", "application", "operator");
        Root = new Command("token", "manages the tokens that callers authenticate with")
        {
            command("create", "creates a token; its secret is shown only once", CreateAsync, _name, _role, _keys, _tables, _kinds, _rate, _expires),
            command("list", "lists tokens with their permissions and last use", ListAsync),
            command("rotate", "rotates a token; the new secret is shown only once", RotateAsync, _name, _keepOld, _expires),
            command("revoke", "revokes a token on all nodes", RevokeAsync, _name),
        };
        Audit = command("audit", "shows the audit log: operator, time, address, action and outcome", AuditAsync, _limit);
    }

    public Command Root { get; }

    public Command Audit { get; }

    async Task<int> CreateAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var limits = new AccessLimits
        {
            Keys = { parsed.GetValue(_keys) ?? [] },
            Tables = { parsed.GetValue(_tables) ?? [] },
            Kinds = { parsed.GetValue(_kinds) ?? [] },
        };
        var name = parsed.GetRequiredValue(_name);
        var token = await client.Access.CreateAsync(
            name, parsed.GetRequiredValue(_role), limits.CalculateSize() > 0 ? limits : null, parsed.GetValue(_expires), parsed.GetValue(_rate), ct);
        return Tell(parsed, name, token);
    }

    async Task<int> RotateAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_name);
        return Tell(parsed, name, await client.Access.RotateAsync(name, parsed.GetValue(_keepOld) ?? default, parsed.GetValue(_expires), ct));
    }

    async Task<int> RevokeAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_name);
        await client.Access.RevokeAsync(name, ct);
        _errors.WriteLine($"{name} was revoked.");
        return ActorCtl.Done;
    }

    async Task<int> ListAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Access.ListAsync(ct), AccessJson.Write, tokens => AccessTables.Of(tokens, TimeZoneInfo.Local));

    async Task<int> AuditAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        Show(parsed, await client.Access.AuditAsync(parsed.GetValue(_limit), ct), AccessJson.Write, audit =>
            AccessTables.Of(audit, TimeZoneInfo.Local));

    /// <summary>Prints a new token. Only the token goes to standard output, so that scripts can capture it.</summary>
    int Tell(ParseResult parsed, string name, string token)
    {
        if (parsed.GetValue(_json))
        {
            _output.WriteLine(JsonSerializer.Serialize(new { name, token }));
            return ActorCtl.Done;
        }

        _errors.WriteLine($"{name}: store this token securely; it cannot be shown again.");
        _output.WriteLine(token);
        return ActorCtl.Done;
    }

    int Show<T>(ParseResult parsed, IReadOnlyList<T> entries, Action<Utf8JsonWriter, T> write, Func<IReadOnlyList<T>, IRenderable> table)
    {
        if (!parsed.GetValue(_json))
        {
            _console.Write(table(entries));
            return ActorCtl.Done;
        }

        using var text = new MemoryStream();
        using (var json = new Utf8JsonWriter(text, new JsonWriterOptions { Indented = true, Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping }))
        {
            json.WriteStartArray();
            foreach (var entry in entries) write(json, entry);
            json.WriteEndArray();
        }

        _output.WriteLine(System.Text.Encoding.UTF8.GetString(text.ToArray()));
        return ActorCtl.Done;
    }
}
