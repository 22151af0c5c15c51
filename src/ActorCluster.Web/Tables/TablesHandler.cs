using System.Globalization;
using System.Text;
using System.Text.Json;
using ActorCluster.Keyspace;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using KeyRange = ActorCluster.Tables.Typed.KeyRange;

namespace ActorCluster.Web.Tables;

/// <summary>Serves /v1/tables, /v1/tables/{table} and /v1/tables/{table}/items, with items as plain JSON.</summary>
sealed class TablesHandler(IKvOperations node, Deadlines deadlines, MemoryShare bodies)
{
    public const string Path = "/v1/tables";

    const string Items = "/items";
    const int DefaultPageSize = 100;

    public enum Operation { List, Describe, Create, Drop, ReadItems, PutItem, UpdateItem, DeleteItem }

    TableClient Tables => node.Tables!;

    public static bool Serves(ReadOnlySpan<char> path) =>
        path.StartsWith(Path, StringComparison.Ordinal) && (path.Length == Path.Length || path[Path.Length] == '/');

    /// <summary>Returns whether a path names the items of a table, as opposed to the table itself.</summary>
    public static bool IsOfItems(string path) => path.Length > Path.Length + Items.Length && path.EndsWith(Items, StringComparison.Ordinal);

    public async ValueTask HandleAsync(HttpContext http, Operation operation, string name)
    {
        if (deadlines.TryRead(http, out var timeout) is { } wrong)
        {
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        if (node.Tables is null)
        {
            await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotAMember, "this node does not serve tables yet"));
            return;
        }

        try
        {
            await RunAsync(http, operation, name, deadlines.After(timeout));
        }
        catch (Exception e) when (TableFailures.Of(e) is { } failure)
        {
            await JsonResponse.WriteAsync(http, failure);
        }
    }

    ValueTask RunAsync(HttpContext http, Operation operation, string name, CancellationToken ct) => operation switch
    {
        Operation.List => ListAsync(http, ct),
        Operation.Describe => DescribeAsync(http, name, ct),
        Operation.Create => CreateAsync(http, name, ct),
        Operation.Drop => DropAsync(http, name, ct),
        Operation.ReadItems => ReadAsync(http, name, ct),
        Operation.PutItem => WithBodyAsync(http, item => PutAsync(http, name, item, ct), ct),
        Operation.UpdateItem => WithBodyAsync(http, values => UpdateAsync(http, name, values, ct), ct),
        Operation.DeleteItem => DeleteAsync(http, name, ct),
        _ => throw new ArgumentOutOfRangeException(nameof(operation)),
    };

    async ValueTask ListAsync(HttpContext http, CancellationToken ct)
    {
        var names = await Tables.ListAsync(ct).ToListAsync(ct);
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, names, static (json, names) =>
        {
            json.WriteStartObject();
            json.WriteStartArray("tables"u8);
            foreach (var name in names) json.WriteStringValue(name);
            json.WriteEndArray();
            json.WriteEndObject();
        });
    }

    async ValueTask DescribeAsync(HttpContext http, string name, CancellationToken ct) =>
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, (name, Key: await Tables.KeyOfAsync(name, ct)), static (json, table) =>
            WriteTable(json, table.name, table.Key));

    /// <summary>Creates a table. The key attributes are query parameters, in the same syntax as on the command line.</summary>
    async ValueTask CreateAsync(HttpContext http, string name, CancellationToken ct)
    {
        var key = new TableKey { Partition = { TextKeys.ReadAttribute(Required(http, "partitionKey")) } };
        if (Optional(http, "sortKey") is { } sort) key.Sort.Add(TextKeys.ReadAttribute(sort));
        if (await Tables.CreateAsync(name, key, ct))
            await JsonResponse.WriteAsync(
                http, StatusCodes.Status200OK, (name, key), static (json, table) => WriteTable(json, table.name, table.key));
        else await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.Conflict, $"table '{name}' already exists"));
    }

    async ValueTask DropAsync(HttpContext http, string name, CancellationToken ct) =>
        await WriteExistedAsync(http, await Tables.DeleteAsync(name, ct));

    async ValueTask WithBodyAsync(HttpContext http, Func<JsonElement, ValueTask> answer, CancellationToken ct)
    {
        var (body, problem) = await RequestBody.ReadJsonAsync(http, bodies, ct);
        try
        {
            problem ??= HttpMemory.ReserveParsed(http, body.Span);
            await (problem is null ? answer(ObjectOf(body.Span, "the body")) : JsonResponse.WriteAsync(http, problem));
        }
        finally
        {
            if (body.Length > 0) bodies.Give(body.Length);
        }
    }

    async ValueTask PutAsync(HttpContext http, string name, JsonElement item, CancellationToken ct)
    {
        await ForWrite(http, name).PutAsync(item, Optional(http, "condition"), ValuesOf(http), ct);
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, name, static (json, name) =>
        {
            json.WriteStartObject();
            json.WriteString("table"u8, name);
            json.WriteEndObject();
        });
    }

    async ValueTask UpdateAsync(HttpContext http, string name, JsonElement values, CancellationToken ct)
    {
        var item = ItemOf(http, ForWrite(http, name), await Tables.KeyOfAsync(name, ct));
        await WriteItemAsync(http, await item.UpdateAsync(Required(http, "update"), values, Optional(http, "condition"), ct));
    }

    /// <summary>Reads one item if the full key is given, queries if only the partition key is given, and scans otherwise.</summary>
    async ValueTask ReadAsync(HttpContext http, string name, CancellationToken ct)
    {
        var (table, index, partition) = (Tables.Of<PlainItem>(name), Optional(http, "index"), Optional(http, "partitionKey"));
        var key = await Tables.KeyOfAsync(name, index, ct);
        if (Optional(http, "sortKey") is not null || (index is null && partition is not null && key.Sort.Count == 0))
        {
            if (index is not null) throw new ArgumentException("?sortKey= cannot be used with an index, whose keys are not unique; use ?prefix=");
            if (Array.Find(["filter", "values", "prefix", "from"], http.Request.Query.ContainsKey) is { } unused)
                throw new ArgumentException($"The query parameter '{unused}' does not apply, because the key names a single item");
            await (await ItemOf(http, table, key).GetAsync(ct) is { } found
                ? JsonResponse.WriteAsync(http, StatusCodes.Status200OK, found, static (json, item) => item.WriteTo(json))
                : WriteItemAsync(http, default));
            return;
        }

        if (QueryCheck.TryReadFlag(http.Request.Query, "reverse", out var backwards) is { } invalid) throw new TableCallException(invalid);
        var range = Optional(http, "prefix") is { } prefix ? KeyRange.BeginsWith(prefix) : (KeyRange?)null;
        var options = new TableReadOptions
        {
            Index = index,
            Filter = Optional(http, "filter"),
            Values = ValuesOf(http),
            Limit = LimitOf(http),
            Backwards = backwards,
        };
        var part = partition is null && range is null && !options.Backwards
            ? await table.ScanPartAsync(options, Optional(http, "from"), ct)
            : await table.QueryPartAsync(PartitionOf(http, key), range, options, Optional(http, "from"), ct);
        await JsonResponse.WriteAsync(http, StatusCodes.Status200OK, part, static (json, part) =>
        {
            json.WriteStartObject();
            json.WriteStartArray("items"u8);
            foreach (var item in part.Items) item.WriteTo(json);
            json.WriteEndArray();
            if (part.Next is not null) json.WriteString("next"u8, part.Next);
            json.WriteEndObject();
        });
    }

    async ValueTask DeleteAsync(HttpContext http, string name, CancellationToken ct)
    {
        var item = ItemOf(http, ForWrite(http, name), await Tables.KeyOfAsync(name, ct));
        await WriteExistedAsync(http, await item.DeleteAsync(Optional(http, "condition"), ValuesOf(http), ct));
    }

    /// <summary>Returns the table for a write. With an idempotency key, the write is executed once.</summary>
    Table<JsonElement> ForWrite(HttpContext http, string name)
    {
        var table = Tables.Of<JsonElement>(name);
        if (IdempotencyKey.Of(http) is not { Length: > 0 } key) return table;
        return RequestValidation.CheckIdempotencyKey(key) is { } wrong ? throw new TableCallException(wrong) : table.Once(key);
    }

    static TableItem<T> ItemOf<T>(HttpContext http, Table<T> table, TableKey key)
    {
        var sort = Optional(http, "sortKey");
        return table[PartitionOf(http, key), sort is null || key.Sort.Count == 0 ? sort : TextKeys.ReadValue(key.Sort[0], sort)];
    }

    static object PartitionOf(HttpContext http, TableKey key) => TextKeys.ReadValue(key.Partition[0], Required(http, "partitionKey"));

    static JsonElement? ValuesOf(HttpContext http) => Optional(http, "values") is { } text
        ? ObjectOf(Encoding.UTF8.GetBytes(text), "?values=")
        : null;

    static JsonElement ObjectOf(ReadOnlySpan<byte> text, string what)
    {
        if (JsonCheck.Check(text, what) is { } malformed) throw new TableCallException(malformed);
        try
        {
            var json = JsonElement.Parse(text);
            return json.ValueKind == JsonValueKind.Object ? json : throw new ArgumentException($"{what} is {json.ValueKind}; expected an object");
        }
        catch (JsonException e)
        {
            throw new TableCallException(Failures.NotExecuted(ErrorCode.MalformedJson, $"{what}: {e.Message}"));
        }
    }

    static ValueTask WriteItemAsync(HttpContext http, JsonElement item)
    {
        if (item.ValueKind != JsonValueKind.Undefined)
            return JsonResponse.WriteAsync(http, StatusCodes.Status200OK, item, static (json, item) => item.WriteTo(json));
        var missing = new Failure { Outcome = OutcomeKind.Result, Code = ErrorCode.NotFound, Message = "no item has this key" };
        return JsonResponse.WriteAsync(http, missing);
    }

    static int LimitOf(HttpContext http)
    {
        if (Optional(http, "limit") is not { } text) return DefaultPageSize;
        return int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var limit) && limit is > 0 and <= WebLimits.TablePageItems
            ? limit
            : throw new ArgumentException($"limit is \"{text}\"; expected a whole number from 1 to {WebLimits.TablePageItems}");
    }

    static string? Optional(HttpContext http, string name) => http.Request.Query.TryGetValue(name, out var values) ? values[0] : null;

    static string Required(HttpContext http, string name) => Optional(http, name) ?? throw new ArgumentException($"?{name}= is missing");

    static ValueTask WriteExistedAsync(HttpContext http, bool existed) =>
        JsonResponse.WriteAsync(http, StatusCodes.Status200OK, existed, static (json, existed) =>
    {
        json.WriteStartObject();
        json.WriteBoolean("existed"u8, existed);
        json.WriteEndObject();
    });

    static void WriteTable(Utf8JsonWriter json, string name, TableKey key)
    {
        json.WriteStartObject();
        json.WriteString("table"u8, name);
        WriteKey(json, "partitionKey", key.Partition[0]);
        if (key.Sort.Count > 0) WriteKey(json, "sortKey", key.Sort[0]);
        json.WriteEndObject();
    }

    static void WriteKey(Utf8JsonWriter json, string member, KeyAttribute key)
    {
        json.WriteStartObject(member);
        json.WriteString("name"u8, key.Name);
        json.WriteString("type"u8, key.Type.ToString());
        json.WriteEndObject();
    }
}
