using System.CommandLine;
using System.Text.Json;
using ActorCluster.Cli.Import;
using ActorCluster.Cli.Rendering;
using ActorCluster.Client;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Typed;

namespace ActorCluster.Cli;

/// <summary><c>actorctl table</c>: tables and their items, as plain JSON.</summary>
sealed class TableCommands
{
    static readonly JsonSerializerOptions Readable =
        new() { WriteIndented = true, Encoder = System.Text.Encodings.Web.JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    readonly TextWriter _output;
    readonly TextWriter _errors;
    readonly Option<bool> _json;
    readonly Option<string> _table =
        new("--table-name", "-t") { Description = "name of the table; here -t means this option, not --timeout", HelpName = "NAME", Required = true };
    readonly Option<string> _partitionName = new("--partition-key-name")
    {
        Description = "name of the partition key attribute; append :N for a number, :B for binary, or :DateTime, :DateTimeOffset or :TimeSpan",
        HelpName = "NAME",
        DefaultValueFactory = _ => "pk",
    };
    readonly Option<string?> _sortName =
        new("--sort-key-name") { Description = "name of the sort key attribute, in the same form", HelpName = "NAME" };
    readonly Option<string> _item = new("--item-data", "-d") { Description = "the item as a JSON object", HelpName = "JSON", Required = true };
    readonly Option<string> _partition =
        new("--partition-key", "-p") { Description = "partition key of the item", HelpName = "VALUE", Required = true };
    readonly Option<string?> _sort = new("--sort-key", "-s")
    {
        Description = "sort key of the item, if the table has one; here -s means this option, not --seeds",
        HelpName = "VALUE",
    };
    readonly Option<string?> _prefix = new("--sort-key-prefix", "-x") { Description = "only sort keys with this prefix", HelpName = "TEXT" };

    readonly ActorCtl _ctl;

    public TableCommands(ActorCtl ctl, TextWriter output, TextWriter errors, Option<bool> json, ClusterCommand command)
    {
        (_ctl, _output, _errors, _json) = (ctl, output, errors, json);
        Root = new Command("table", "manages tables and their items")
        {
            command("list", "lists the names of all tables", ListAsync),
            command("create-table", "creates a table", CreateAsync, _table, _partitionName, _sortName),
            command("delete-table", "deletes a table and all its items", DeleteTableAsync, _table),
            command("put-item", "writes an item, replacing any item with the same key", PutAsync, _table, _item),
            command("get-item", "reads an item", GetAsync, _table, _partition, _sort),
            command("delete-item", "deletes an item", DeleteAsync, _table, _partition, _sort),
            command("query-items", "lists the items with one partition key, ordered by sort key", QueryAsync, _table, _partition, _prefix),
            command("export", "writes all items to standard output, as lines of DynamoDB JSON", ExportAsync, _table),
            new ImportCommand(ctl, _table).Root,
        };
    }

    public Command Root { get; }

    async Task<int> ListAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var names = await client.Tables.ListAsync(ct).ToListAsync(ct);
        if (parsed.GetValue(_json)) _output.WriteLine(JsonSerializer.Serialize(names, Readable));
        else foreach (var name in names) _output.WriteLine(_ctl.IsForPeople ? Printable.Of(name) : name);
        return ActorCtl.Done;
    }

    async Task<int> CreateAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_table);
        var key = new TableKey { Partition = { TextKeys.ReadAttribute(parsed.GetRequiredValue(_partitionName)) } };
        if (parsed.GetValue(_sortName) is { } sort) key.Sort.Add(TextKeys.ReadAttribute(sort));
        return await client.Tables.CreateAsync(name, key, ct) ? _ctl.Say(parsed, $"table {name} was created") : Fail($"table {name} already exists");
    }

    async Task<int> DeleteTableAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_table);
        return await client.Tables.DeleteAsync(name, ct) ? _ctl.Say(parsed, $"table {name} was deleted") : Fail($"table {name} not found");
    }

    async Task<int> PutAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        JsonElement item;
        try
        {
            item = JsonElement.Parse(parsed.GetRequiredValue(_item), new JsonDocumentOptions { AllowDuplicateProperties = false });
            item.WriteTo(new Utf8JsonWriter(Stream.Null)); // This decodes every string, which detects an unpaired surrogate.
        }
        catch (Exception e) when (e is JsonException or InvalidOperationException)
        {
            return Fail($"--item-data is not valid JSON: {e.Message}");
        }

        await client.Tables.Of<JsonElement>(parsed.GetRequiredValue(_table)).PutAsync(item, ct: ct);
        return _ctl.Say(parsed, "written");
    }

    async Task<int> GetAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var item = await (await ItemAsync(client, parsed, ct)).GetAsync(ct);
        return item.ValueKind == JsonValueKind.Undefined ? Fail("item not found") : Say(JsonSerializer.Serialize(item, Readable));
    }

    async Task<int> DeleteAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct) =>
        _ctl.Say(parsed, await (await ItemAsync(client, parsed, ct)).DeleteAsync(ct: ct) ? "deleted" : "the item did not exist");

    async Task<int> QueryAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_table);
        var key = await client.Tables.KeyOfAsync(name, ct);
        var sort = parsed.GetValue(_prefix) is { } prefix ? KeyRange.BeginsWith(prefix) : KeyRange.Any;
        var found = await client.Tables.Of<JsonElement>(name)
            .QueryAsync(TextKeys.ReadValue(key.Partition[0], parsed.GetRequiredValue(_partition)), sort, ct: ct).ToListAsync(ct);
        _output.WriteLine(JsonSerializer.Serialize(found, Readable));
        if (!parsed.GetValue(_json)) _errors.WriteLine($"Found {found.Count} item(s)");
        return ActorCtl.Done;
    }

    async Task<int> ExportAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        await using var output = _ctl.Bytes.Output(); // The JSON writer escapes all control and non-ASCII characters.
        var count = await ProgressBars.CountAsync(
            _ctl.ProgressConsole,
            items => client.Tables.ExportAsync(parsed.GetRequiredValue(_table), output, items, ct));
        await _errors.WriteLineAsync($"{count} item(s)");
        return ActorCtl.Done;
    }

    async Task<TableItem<JsonElement>> ItemAsync(ActorClusterClient client, ParseResult parsed, CancellationToken ct)
    {
        var name = parsed.GetRequiredValue(_table);
        var key = await client.Tables.KeyOfAsync(name, ct);
        var sort = parsed.GetValue(_sort);
        return client.Tables.Of<JsonElement>(
            name)[TextKeys.ReadValue(key.Partition[0], parsed.GetRequiredValue(_partition)), sort is null || key.Sort.Count == 0
                ? sort
                : TextKeys.ReadValue(key.Sort[0], sort)];
    }

    int Say(string text)
    {
        _output.WriteLine(text);
        return ActorCtl.Done;
    }

    int Fail(string text)
    {
        _errors.WriteLine(text);
        return ActorCtl.Failed;
    }
}
