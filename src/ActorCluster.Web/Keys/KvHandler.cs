using System.Globalization;
using System.Text.Json;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Keyspace;

namespace ActorCluster.Web.Keys;

/// <summary>Serves PUT, PATCH, GET, HEAD and DELETE for /v1/kv/{key}.</summary>
sealed class KvHandler(IKvOperations kv, KeysHandler keys, Deadlines deadlines, MemoryShare bodies)
{
    public async ValueTask HandleAsync(HttpContext http, string key)
    {
        var method = http.Request.Method;
        var isPut = HttpMethods.IsPut(method);
        var isDelete = HttpMethods.IsDelete(method);
        var isPatch = HttpMethods.IsPatch(method);
        if (HttpMethods.IsGet(method) && KeysHandler.IsWatch(http))
        {
            await keys.WatchAsync(http, key);
            return;
        }

        KvCondition? condition = null;
        KvOptions options = default;
        if ((deadlines.TryRead(http, out var timeout) ?? Preconditions.TryRead(http, out condition)
            ?? (isPut || isPatch || isDelete ? KvOptions.TryRead(http, out options) : null))
            is { } wrong)
        {
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        condition = options.AddTo(condition);
        timeout += options.Wait;
        var deadline = deadlines.After(timeout);
        var held = 0;
        try
        {
            var request = new KvRequest { DeadlineUnixMs = deadlines.UnixMs(timeout) };
            // The header's draft standard requires quotes, but most callers omit them.
            if (isPut || isDelete || isPatch) request.IdempotencyKey = IdempotencyKey.Of(http);
            if (isPut)
            {
                var (value, problem) = await RequestBody.ReadBytesAsync(http, bodies, deadline);
                held = value.Length;
                if (problem is not null)
                {
                    await JsonResponse.WriteAsync(http, problem);
                    return;
                }

                request.Put = new KvPut
                {
                    Key = key,
                    Value = value,
                    ContentType = http.Request.ContentType ?? "",
                    Condition = condition,
                    TtlMs = options.TtlMs ?? 0,
                    Lease = options.Lease ?? ""
                };
                if (options.Wait > TimeSpan.Zero) request.Turn = new KvTurn { WaitMs = (uint)options.Wait.TotalMilliseconds };
            }
            else if (isPatch)
            {
                if (options.TryPatch(request, key, condition) is { } nothing)
                {
                    await JsonResponse.WriteAsync(http, nothing);
                    return;
                }
            }
            else if (isDelete)
            {
                request.Delete = new KvDelete { Key = key, Condition = condition };
            }
            else
            {
                request.Get = new KvGet { Key = key };
            }

            var reply = await ExecuteAsync(kv, key, request, deadline);
            // Released before the response, because the caller may send its next body as soon as it has the response.
            if (held > 0) bodies.Give(held);
            held = 0;
            await WriteAsync(http, key, request.OpCase, condition, reply);
        }
        finally
        {
            if (held > 0) bodies.Give(held);
        }
    }

    /// <summary>Executes a request. An expired deadline is returned as a failure in the reply.</summary>
    public static async ValueTask<KvReply> ExecuteAsync(IKvOperations kv, string key, KvRequest request, CancellationToken deadline)
    {
        try
        {
            return await kv.ExecuteAsync(key, request, deadline);
        }
        catch (OperationCanceledException) when (deadline.IsCancellationRequested)
        {
            // A read has no effect; a write that was submitted may still be committed.
            var isRead = request.OpCase == KvRequest.OpOneofCase.Get || request.Lease is { HasLook: true };
            return new KvReply
            {
                Failure = new Failure
                {
                    Outcome = isRead ? OutcomeKind.NotExecuted : OutcomeKind.Unknown,
                    Code = ErrorCode.DeadlineExceeded,
                    Message = isRead
                        ? "no response before the deadline"
                        : "no response before the deadline; the write may or may not have been committed",
                },
            };
        }
    }

    static ValueTask WriteAsync(HttpContext http, string key, KvRequest.OpOneofCase op, KvCondition? condition, KvReply reply)
    {
        // After a deletion there is no value for the version to identify.
        if (reply.Version > 0 && (op != KvRequest.OpOneofCase.Delete || reply.Failure is not null))
            http.Response.Headers.ETag = Preconditions.TagOf(reply.Version);
        if (reply.Failure is { } failure) return JsonResponse.WriteAsync(http, failure);
        switch (op)
        {
            case KvRequest.OpOneofCase.Get: return WriteValueAsync(http, key, condition, reply);
            case KvRequest.OpOneofCase.Extend when !reply.Found: return WriteNoneAsync(http, key);
            default:
                return JsonResponse.WriteAsync(
                    http, StatusCodes.Status200OK, (key, op, reply), static (json, r) => WriteChange(json, r.key, r.op, r.reply));
        }
    }

    static ValueTask WriteNoneAsync(HttpContext http, string key) =>
        JsonResponse.WriteAsync(http, new Failure { Outcome = OutcomeKind.Result, Code = ErrorCode.NotFound, Message = $"key \"{key}\" not found" });

    static void WriteChange(Utf8JsonWriter json, string key, KvRequest.OpOneofCase op, KvReply reply)
    {
        json.WriteStartObject();
        json.WriteString("key"u8, key);
        json.WriteNumber("partition"u8, reply.Partition);
        json.WriteNumber("version"u8, reply.Version);
        if (op == KvRequest.OpOneofCase.Delete) json.WriteBoolean("existed"u8, reply.Found);
        if (op == KvRequest.OpOneofCase.Add) json.WriteNumber("value"u8, reply.Number);
        json.WriteEndObject();
    }

    static ValueTask WriteValueAsync(HttpContext http, string key, KvCondition? condition, KvReply reply)
    {
        var response = http.Response;
        response.Headers["X-Partition"] = reply.Partition.ToString(CultureInfo.InvariantCulture);
        if (!reply.Found) return WriteNoneAsync(http, key);
        if (reply.TtlMs > 0) response.Headers["X-TTL-Ms"] = reply.TtlMs.ToString(CultureInfo.InvariantCulture);
        if (reply.Lease is { } lease) response.Headers["X-Lease"] = Uri.EscapeDataString(lease.Id);
        response.Headers["X-Version"] = reply.Version.ToString(CultureInfo.InvariantCulture);
        switch (Preconditions.StatusOf(condition, reply.Version))
        {
            case StatusCodes.Status304NotModified:
                response.StatusCode = StatusCodes.Status304NotModified;
                return ValueTask.CompletedTask;
            case StatusCodes.Status412PreconditionFailed:
                var message = $"key \"{key}\" has version {reply.Version}, which does not match If-Match";
                return JsonResponse.WriteAsync(
                    http,
                    new Failure { Outcome = OutcomeKind.NotExecuted, Code = ErrorCode.PreconditionFailed, Message = message });
        }

        if (reply.ContentType.Length > 0)
        {
            response.ContentType = reply.ContentType;
            // A stored page must not be able to act on behalf of a user who opens it from this origin.
            response.Headers.ContentSecurityPolicy = "sandbox";
            response.Headers.XContentTypeOptions = "nosniff";
        }
        else
        {
            response.ContentType = "application/octet-stream";
        }

        return HttpMemory.SendAsync(http, reply.Value.Memory);
    }
}
