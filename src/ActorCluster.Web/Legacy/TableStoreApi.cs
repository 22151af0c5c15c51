using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Nodes;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Tables;
using ActorCluster.Tables.Calls;
using ActorCluster.Tables.Typed;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Web.Legacy;

/// <summary>Implements the HTTP API of the legacy table store on top of ActorCluster's tables.</summary>
/// <param name="node">Provides the tables.</param>
/// <param name="group">Reports the leader.</param>
/// <param name="places">The nodes' addresses for this API.</param>
/// <param name="bodies">The memory budget for request bodies.</param>
/// <param name="deadlines">Creates request deadlines.</param>
/// <param name="timeout">The request timeout.</param>
sealed class TableStoreApi(IKvOperations node, IStoreGroup group, LegacyAddresses places, MemoryShare bodies, Deadlines deadlines, TimeSpan timeout)
    : ILegacyApi
{
    /// <summary>The offset of the Raft port that responses report. Legacy clients add 100 to that port to find the HTTP port.</summary>
    const int RaftDistance = -100;

    const int MostItems = WebLimits.LegacyQueryItems;
    const string OneTable = "/tables/";

    /// <summary>The members of all operations. A client may send one structure to each of them.</summary>
    static readonly string[] Members = ["table_name", "partition_key_name", "sort_key_name", "item", "partition_key", "sort_key", "sort_key_prefix"];

    TableClient Tables => node.Tables ?? throw new TableCallException(Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting"));

    public async Task AnswerAsync(HttpContext http)
    {
        // Request.Path decodes %25 but not %2F, so it cannot distinguish the tables "a/b" and "a%2Fb".
        var path = KvPath.PathOf(http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget).ToString();
        var (method, deadline) = (http.Request.Method, deadlines.After(timeout));
        if (path == "/status" && HttpMethods.IsGet(method))
        {
            await WriteStatusAsync(http, deadline);
            return;
        }

        if (path.StartsWith(OneTable, StringComparison.Ordinal) && HttpMethods.IsDelete(method))
        {
            var name = path[OneTable.Length..];
            if (name.Length == 0) await FailAsync(http, StatusCodes.Status400BadRequest, "table name is missing in the URL");
            else if (!PercentEncoding.IsUtf8(name)) await FailAsync(http, StatusCodes.Status400BadRequest, "the table name is not valid UTF-8");
            else await RunAsync(http, "delete-table", new JsonObject { ["table_name"] = Uri.UnescapeDataString(name) }, deadline);
            return;
        }

        var operation = path.TrimStart('/');
        if (operation is not ("create-table" or "put-item" or "get-item" or "delete-item" or "query-items" or "delete-table"))
        {
            if (path == "/status" || path.StartsWith(OneTable, StringComparison.Ordinal)) await WriteNotAllowedAsync(http);
            else await FailAsync(http, StatusCodes.Status404NotFound, $"there is no {path}");
        }
        else if (!HttpMethods.IsPost(method)) await WriteNotAllowedAsync(http);
        else await ReadAndRunAsync(http, operation, deadline);
    }

    async ValueTask ReadAndRunAsync(HttpContext http, string operation, CancellationToken deadline)
    {
        var (body, unread) = await LegacyJson.ReadAsync(http, bodies, deadline);
        if (unread is not null) await FailAsync(http, HttpErrors.StatusOf(unread), unread.Message);
        else if (body is null) await FailAsync(http, StatusCodes.Status400BadRequest, "Invalid JSON body");
        else if (body.CheckMembers(Members) is { } unknown) await FailAsync(http, StatusCodes.Status400BadRequest, unknown);
        else await RunAsync(http, operation, body, deadline);
    }

    async ValueTask RunAsync(HttpContext http, string operation, JsonObject body, CancellationToken deadline)
    {
        if (!body.TryText("table_name", out var table) || table.Length == 0)
        {
            await FailAsync(http, StatusCodes.Status400BadRequest, "table_name is missing");
            return;
        }

        if (operation is not ("get-item" or "query-items") && await group.LookAsync(deadline) is { IsLedHere: false, Leader: { } leader })
        {
            await FailAsync(
                http,
                StatusCodes.Status421MisdirectedRequest,
                $"Not a leader. Please send request to leader {leader.Name} ({places.AddressOf(leader, RaftDistance)})");
            return;
        }

        try
        {
            await (operation switch
            {
                "create-table" => CreateAsync(http, table, body, deadline),
                "delete-table" => DropAsync(http, table, deadline),
                "put-item" => PutAsync(http, table, body, deadline),
                "get-item" => GetAsync(http, table, body, deadline),
                "delete-item" => DeleteAsync(http, table, body, deadline),
                _ => QueryAsync(http, table, body, deadline),
            });
        }
        catch (TableCallException e) when (e.Failure.Code == ErrorCode.NotFound)
        {
            await FailAsync(http, StatusCodes.Status404NotFound, $"table {table} not found");
        }
        catch (TableCallException e) when (e.Failure.Code == ErrorCode.ValueTooLarge)
        {
            await FailAsync(http, StatusCodes.Status413PayloadTooLarge, e.Message);
        }
        catch (TableCallException e)
        {
            await FailAsync(http, StatusCodes.Status500InternalServerError, $"Failed to {operation.Replace('-', ' ')}: {e.Message}");
        }
        catch (WriteRefusedException e) when (e.Refusal == WriteRefusal.Conflict)
        {
            // A transaction holds the item, so the same request can succeed later.
            await FailAsync(http, StatusCodes.Status503ServiceUnavailable, e.Message);
        }
        catch (Exception e) when (e is ArgumentException or WriteRefusedException)
        {
            await FailAsync(http, StatusCodes.Status400BadRequest, e.Message);
        }
    }

    async Task CreateAsync(HttpContext http, string table, JsonObject body, CancellationToken ct)
    {
        var key = new TableKey { Partition = { new KeyAttribute { Name = Required(body, "partition_key_name") } } };
        if (Optional(body, "sort_key_name") is { Length: > 0 } sort) key.Sort.Add(new KeyAttribute { Name = sort });
        if (await Tables.CreateAsync(table, key, ct)) await WriteDoneAsync(http, table, $"table {table} created");
        else await FailAsync(http, StatusCodes.Status409Conflict, $"table {table} already exists");
    }

    async Task DropAsync(HttpContext http, string table, CancellationToken ct)
    {
        if (await Tables.DeleteAsync(table, ct)) await WriteDoneAsync(http, table, $"table {table} deleted");
        else await FailAsync(http, StatusCodes.Status404NotFound, $"table {table} not found");
    }

    async Task PutAsync(HttpContext http, string table, JsonObject body, CancellationToken ct)
    {
        if (body["item"] is not JsonObject item) throw new ArgumentException("item is missing: give an object");
        var key = await Tables.KeyOfAsync(table, ct);
        await Tables.Of<JsonElement>(table).PutAsync(JsonSerializer.SerializeToElement(item), ct: ct);
        await WriteDoneAsync(http, table, "item stored", string.Join('_', key.Partition.Concat(key.Sort).Select(k => item[k.Name]?.ToString())));
    }

    async Task GetAsync(HttpContext http, string table, JsonObject body, CancellationToken ct)
    {
        var (item, version) = await (await ItemOfAsync(table, body, ct)).GetWithVersionAsync(ct);
        if (item.ValueKind == JsonValueKind.Undefined)
            await FailAsync(http, StatusCodes.Status500InternalServerError, "Failed to get item: item not found");
        else
            await LegacyJson.WriteAsync(
                http,
                StatusCodes.Status200OK,
                new JsonObject { ["message"] = "item found", ["item"] = JsonObject.Create(item), ["version"] = version });
    }

    async Task DeleteAsync(HttpContext http, string table, JsonObject body, CancellationToken ct)
    {
        await (await ItemOfAsync(table, body, ct)).DeleteAsync(ct: ct);
        var suffix = Optional(body, "sort_key") is { Length: > 0 } sort ? "_" + sort : "";
        await WriteDoneAsync(http, table, "item deleted", Optional(body, "partition_key") + suffix);
    }

    async Task QueryAsync(HttpContext http, string table, JsonObject body, CancellationToken ct)
    {
        var range = Optional(body, "sort_key_prefix") is { Length: > 0 } prefix ? KeyRange.BeginsWith(prefix) : KeyRange.Any;
        var items = new JsonArray();
        var held = 0L;
        try
        {
            await foreach (var item in Tables.Of<JsonElement>(table).QueryAsync(Required(body, "partition_key"), range, ct: ct))
            {
                if (items.Count == MostItems) throw new ArgumentException($"there are more than {MostItems} items: give a longer sort_key_prefix");
                // The response is not paged, so all of it is held in memory at once.
                var bytes = JsonMarshal.GetRawUtf8Value(item).Length;
                if (!bodies.TryTake(bytes)) throw new TableCallException(bodies.Refusal(held + bytes));
                held += bytes;
                items.Add(JsonObject.Create(item));
            }

            await LegacyJson.WriteAsync(
                http, StatusCodes.Status200OK, new JsonObject { ["message"] = $"found {items.Count} item(s)", ["items"] = items });
        }
        finally
        {
            bodies.Give(held);
        }
    }

    async ValueTask<TableItem<JsonElement>> ItemOfAsync(string table, JsonObject body, CancellationToken ct)
    {
        var key = await Tables.KeyOfAsync(table, ct);
        var (partition, sort) = (Required(body, "partition_key"), Optional(body, "sort_key"));
        if (key.Sort.Count > 0 && sort.Length == 0)
            throw new ArgumentException($"sort_key is missing: table {table} has the sort key {key.Sort[0].Name}");
        if (key.Sort.Count == 0 && sort.Length > 0) throw new ArgumentException($"sort_key is given: table {table} has none");
        return Tables.Of<JsonElement>(table)[partition, sort.Length == 0 ? null : sort];
    }

    async ValueTask WriteStatusAsync(HttpContext http, CancellationToken ct)
    {
        var store = await group.LookAsync(ct);
        var names = new JsonArray();
        if (node.Tables is { } tables)
        {
            try
            {
                await foreach (var name in tables.ListAsync(ct)) names.Add(JsonValue.Create(name));
            }
            catch (TableCallException)
            {
                names = null; // the tables cannot be listed now, but the rest of the status is still useful
            }
        }

        await LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject
        {
            ["node_id"] = store.Self.Name,
            ["is_leader"] = store.IsLedHere,
            ["current_leader_id"] = store.Leader?.Name ?? "",
            ["current_leader_address"] = store.Leader is { } leader ? places.AddressOf(leader, RaftDistance) : "",
            ["raft_stats"] = new JsonObject
            {
                ["state"] = store.Role,
                ["term"] = store.Term,
                ["commit_index"] = store.CommitIndex,
                ["applied_index"] = store.AppliedIndex,
                ["last_log_index"] = store.LastIndex,
                ["last_log_term"] = store.LastTerm,
                ["last_snapshot_index"] = store.SnapshotIndex,
                ["num_peers"] = store.Peers.Count,
            },
            ["tables_in_fsm"] = names,
            ["raft_configuration_summary"] = new JsonObject { ["snapshot_interval"] = "0s", ["snapshot_threshold"] = store.SnapshotEntries },
            ["raft_protocol_version"] = 3,
            ["raft_current_configuration_servers"] = new JsonArray(
                [
                    .. store.Peers.Prepend(store.Self).Select(
                        n => new JsonObject { ["id"] = n.Name, ["address"] = places.AddressOf(n, RaftDistance), ["suffrage"] = "Voter" }),
                ]),
        });
    }

    static string Optional(JsonObject body, string name) => body.TryText(name, out var text)
        ? text
        : throw new ArgumentException($"{name} must be a string");

    static string Required(JsonObject body, string name) => Optional(body, name) is { Length: > 0 } text
        ? text
        : throw new ArgumentException($"{name} is missing");

    static ValueTask WriteDoneAsync(HttpContext http, string table, string message, string? item = null)
    {
        var done = new JsonObject { ["success"] = true, ["message"] = message, ["table_name"] = table };
        if (item is not null) done["item_key"] = item;
        return LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject { ["message"] = message, ["fsm_response"] = done });
    }

    static ValueTask FailAsync(HttpContext http, int status, string error) =>
        LegacyJson.WriteAsync(http, status, new JsonObject { ["error"] = error, ["message"] = error });

    static async ValueTask WriteNotAllowedAsync(HttpContext http)
    {
        http.Response.StatusCode = StatusCodes.Status405MethodNotAllowed;
        http.Response.ContentType = "text/plain";
        await http.Response.WriteAsync("Method not allowed");
    }
}
