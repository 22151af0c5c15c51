using System.Text.Json;
using System.Text.Json.Serialization;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.DeadLetters;

namespace ActorCluster.Web.Repair;

/// <summary>Serves /v1/kinds/{kind}/grains/{identity} and the paths below it.</summary>
sealed class RepairHandler(RepairOperations repairs, Deadlines deadlines, MemoryShare bodies)
{
    /// <summary>A misspelled "dryRun" must not start an erasure.</summary>
    static readonly JsonSerializerOptions Strict = new(JsonSerializerDefaults.Web)
    {
        UnmappedMemberHandling = JsonUnmappedMemberHandling.Disallow,
        AllowDuplicateProperties = false,
    };

    public async ValueTask EraseAsync(HttpContext http, Caller? caller)
    {
        var (request, failure) = await ReadErasureAsync(http);
        (var receipt, failure) = request is null ? (null, failure) : await repairs.EraseAsync(http, caller, request);
        await (receipt is null ? JsonResponse.WriteAsync(http, failure!) : WriteAsync(http, ErasureReceiptView.Of(receipt)));
    }

    public async ValueTask HandleAsync(HttpContext http, RepairOperation operation, string path, Caller? caller)
    {
        var reply = await ExecuteAsync(http, operation, path, caller);
        await (reply switch
        {
            { Failure: { } failure } => JsonResponse.WriteAsync(http, failure),
            { Details: { } grain } when operation == RepairOperation.ReadState => WriteStateAsync(http, grain),
            { Details: { } grain } => WriteAsync(http, GrainDetailsView.Of(grain)),
            { Page: { } page } => WriteAsync(http, CollectionPageView.Of(page)),
            _ => WriteAsync(http, RepairResultView.Of(reply.Result)),
        });
    }

    async Task<RepairReply> ExecuteAsync(HttpContext http, RepairOperation operation, string path, Caller? caller)
    {
        if (RepairPaths.TryRead(operation, path, http.Request.Query, out var request) is { } invalid) return new() { Failure = invalid };
        if (deadlines.TryRead(http, out var timeout) is { } unclear) return new() { Failure = unclear };
        var deadline = deadlines.After(timeout);
        try
        {
            Failure? unread = null;
            if (request.Replace is { } replace) (replace.Json, unread) = await RequestBody.ReadJsonAsync(http, bodies, deadline);
            return unread is null ? await repairs.SendAsync(http, caller, request, IdempotencyKey.Of(http), deadline) : new() { Failure = unread };
        }
        finally
        {
            if (request.Replace is { Json.Length: > 0 and var held }) bodies.Give(held);
        }
    }

    async Task<(ErasureRequest? Request, Failure? Failure)> ReadErasureAsync(HttpContext http)
    {
        if (deadlines.TryRead(http, out var timeout) is { } unclear) return (null, unclear);
        var (body, unread) = await RequestBody.ReadJsonAsync(http, bodies, deadlines.After(timeout));
        try
        {
            return unread is null ? (JsonSerializer.Deserialize<ErasureRequestView>(body.Span, Strict)?.ToRequest() ?? new(), null) : (null, unread);
        }
        catch (JsonException e)
        {
            var message = $"the body is invalid at {Printable.Of(e.Path ?? "$")}; expected identity, kinds, workflows, topics, dryRun or now";
            return (null, Failures.NotExecuted(ErrorCode.InvalidArgument, message));
        }
        finally
        {
            if (body.Length > 0) bodies.Give(body.Length);
        }
    }

    static ValueTask WriteStateAsync(HttpContext http, GrainDetails grain)
    {
        if (grain.Version == 0)
            return JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotFound, $"nothing is stored for {grain.Kind}/{grain.Identity}"));
        if (grain.StateJson.Length == 0) return JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.Conflict, grain.StateError));
        http.Response.Headers.ETag = $"\"{grain.Version}\"";
        return JsonResponse.WriteAsync(
            http, StatusCodes.Status200OK, grain.StateJson, static (json, state) => json.WriteRawValue(state, skipInputValidation: true));
    }

    static ValueTask WriteAsync<T>(HttpContext http, T view) =>
        JsonResponse.WriteAsync(http, StatusCodes.Status200OK, view, static (json, v) => JsonSerializer.Serialize(json, v, DeadLetterView.Json));
}
