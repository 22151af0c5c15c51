using System.Text.Json.Nodes;
using System.Text.Unicode;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using Google.Protobuf;

namespace ActorCluster.Web.Legacy;

/// <summary>Serves /set, /get, /delete and /health of the legacy key-value API. It shares its keys with /v1/kv.</summary>
/// <param name="kv">Executes requests.</param>
/// <param name="group">Reports the leader.</param>
/// <param name="places">The nodes' addresses for this API.</param>
/// <param name="raft">The nodes' addresses for the legacy Raft API.</param>
/// <param name="bodies">The memory budget for request bodies.</param>
/// <param name="deadlines">Creates request deadlines.</param>
/// <param name="timeout">The request timeout.</param>
sealed class KeyStoreApi(
    IKvOperations kv, IStoreGroup group, LegacyAddresses places, LegacyAddresses raft, MemoryShare bodies, Deadlines deadlines, TimeSpan timeout)
    : ILegacyApi
{
    public async Task AnswerAsync(HttpContext http)
    {
        var deadline = deadlines.After(timeout);
        switch (http.Request.Method, http.Request.Path.Value)
        {
            case ("GET", "/get") or ("DELETE", "/delete") when QueryCheck.Check(http.Request, ["key"]) is { } invalid:
                await FailAsync(http, invalid);
                break;
            case ("PUT", "/set"): await SetAsync(http, deadline); break;
            case ("GET", "/get"): await GetAsync(http, deadline); break;
            case ("DELETE", "/delete"): await DeleteAsync(http, deadline); break;
            case ("GET", "/health"): await WriteHealthAsync(http, await group.LookAsync(deadline)); break;
            case (_, "/set" or "/get" or "/delete" or "/health"):
                await FailAsync(http, StatusCodes.Status405MethodNotAllowed, "method_not_allowed", "method not allowed");
                break;
            default: await FailAsync(http, StatusCodes.Status404NotFound, "not_found", "there is only /set, /get, /delete and /health"); break;
        }
    }

    async ValueTask SetAsync(HttpContext http, CancellationToken deadline)
    {
        var (body, unread) = await LegacyJson.ReadAsync(http, bodies, deadline);
        if (unread is not null)
        {
            await (unread.Code == ErrorCode.ValueTooLarge
                ? FailAsync(http, StatusCodes.Status413PayloadTooLarge, "too_large", unread.Message)
                : FailAsync(http, unread));
            return;
        }

        if (body is null || !body.TryText("key", out var key) || !body.TryText("value", out var value))
        {
            await FailAsync(http, StatusCodes.Status400BadRequest, "bad_request", "invalid JSON body");
            return;
        }

        if (body.CheckMembers("key", "value") is { } unknown)
        {
            await FailAsync(http, StatusCodes.Status400BadRequest, "bad_request", unknown);
            return;
        }

        if (await RefusesAsync(http, key, deadline)) return;
        var reply = await ExecuteAsync(key, new KvRequest { Put = new KvPut { Key = key, Value = ByteString.CopyFromUtf8(value) } }, deadline);
        if (reply.Failure is { } failure) await FailAsync(http, failure);
        else await LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject { ["ok"] = true, ["message"] = "stored", ["key"] = key });
    }

    async ValueTask DeleteAsync(HttpContext http, CancellationToken deadline)
    {
        var key = http.Request.Query["key"].ToString();
        if (await RefusesAsync(http, key, deadline)) return;
        var reply = await ExecuteAsync(key, new KvRequest { Delete = new KvDelete { Key = key } }, deadline);
        if (reply.Failure is { } failure) await FailAsync(http, failure);
        else if (!reply.Found) await FailAsync(http, StatusCodes.Status404NotFound, "not_found", "key not found");
        else await LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject { ["ok"] = true, ["message"] = "deleted", ["key"] = key });
    }

    /// <summary>Reads a key. Every node serves reads, and they are linearizable.</summary>
    async ValueTask GetAsync(HttpContext http, CancellationToken deadline)
    {
        var key = http.Request.Query["key"].ToString();
        if (key.Length == 0)
        {
            await FailEmptyAsync(http);
            return;
        }

        var reply = await ExecuteAsync(key, new KvRequest { Get = new KvGet { Key = key } }, deadline);
        if (reply.Failure is { } failure) await FailAsync(http, failure);
        else if (!reply.Found) await FailAsync(http, StatusCodes.Status404NotFound, "not_found", "key not found");
        else if (!Utf8.IsValid(reply.Value.Span))
            await FailAsync(http, StatusCodes.Status422UnprocessableEntity, "not_text", "the value is not valid UTF-8; read it through /v1/kv");
        else
            await LegacyJson.WriteAsync(
                http, StatusCodes.Status200OK, new JsonObject { ["ok"] = true, ["key"] = key, ["value"] = reply.Value.ToStringUtf8() });
    }

    /// <summary>
    /// Rejects a write that has no key or that arrives at a non-leader. While no leader is known, the write proceeds and waits for one.
    /// </summary>
    async ValueTask<bool> RefusesAsync(HttpContext http, string key, CancellationToken deadline)
    {
        if (key.Length == 0)
        {
            await FailEmptyAsync(http);
            return true;
        }

        var store = await group.LookAsync(deadline);
        if (store.IsLedHere || store.Leader is not { } leader) return false;
        await LegacyJson.WriteAsync(http, StatusCodes.Status409Conflict, new JsonObject
        {
            ["ok"] = false,
            ["error"] = "not_leader",
            ["message"] = $"not the leader: write to {leader.Name}",
            ["leaderId"] = leader.Name,
            ["leader"] = places.UrlOf(leader),
        });
        return true;
    }

    async ValueTask<KvReply> ExecuteAsync(string key, KvRequest request, CancellationToken deadline)
    {
        try
        {
            return await kv.ExecuteAsync(key, request, deadline);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            return new KvReply { Failure = Failures.Unknown(ErrorCode.DeadlineExceeded, "no answer before the deadline") };
        }
    }

    ValueTask WriteHealthAsync(HttpContext http, StoreGroup store) => LegacyJson.WriteAsync(http, StatusCodes.Status200OK, new JsonObject
    {
        ["id"] = store.Self.Name,
        ["addr"] = places.AddressOf(store.Self),
        ["peers"] = new JsonArray([.. store.Peers.Select(p => JsonValue.Create(raft.AddressOf(p)))]),
        ["peersCount"] = store.Peers.Count,
        ["state"] = store.Role,
        ["term"] = store.Term,
        ["leaderId"] = store.Leader?.Name ?? "",
        ["leader"] = places.UrlOf(store.Leader),
        ["lastHeartbeatAgoMs"] = store.LeaderSilentMs,
    });

    static ValueTask FailEmptyAsync(HttpContext http) => FailAsync(http, StatusCodes.Status400BadRequest, "bad_request", "key cannot be empty");

    static ValueTask FailAsync(HttpContext http, Failure failure) => HttpErrors.StatusOf(failure) switch
    {
        >= StatusCodes.Status400BadRequest and < StatusCodes.Status500InternalServerError =>
            FailAsync(http, StatusCodes.Status400BadRequest, "bad_request", failure.Message),
        StatusCodes.Status500InternalServerError => FailAsync(http, StatusCodes.Status500InternalServerError, "internal_error", failure.Message),
        StatusCodes.Status503ServiceUnavailable when failure.Code == ErrorCode.Overloaded =>
            FailAsync(http, StatusCodes.Status503ServiceUnavailable, "overloaded", failure.Message),
        // Unlike the legacy store, this reports whether the write may still be committed.
        _ => LegacyJson.WriteAsync(http, StatusCodes.Status504GatewayTimeout, new JsonObject
        {
            ["ok"] = false,
            ["error"] = "timeout",
            ["message"] = "proposal timeout",
            ["outcome"] = failure.Outcome.ToString(),
        }),
    };

    static ValueTask FailAsync(HttpContext http, int status, string error, string message) =>
        LegacyJson.WriteAsync(http, status, new JsonObject { ["ok"] = false, ["error"] = error, ["message"] = message });
}
