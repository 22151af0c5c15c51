using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;

namespace ActorCluster.Web.Grains;

/// <summary>Serves /v1/grains, /v1/grains/{kind}/{identity} and /v1/grains/{kind}/{identity}/{method}: JSON access to grains of any kind.</summary>
sealed class GrainsHandler(IKvOperations node, IAdminQueries admin, Deadlines deadlines, MemoryShare bodies, TimeProvider time)
{
    public const string Path = "/v1/grains";

    public static bool Serves(ReadOnlySpan<char> path) =>
        path.StartsWith(Path, StringComparison.Ordinal) && (path.Length == Path.Length || path[Path.Length] == '/');

    /// <summary>Returns the kind in a path, or an empty string if the path has no valid kind.</summary>
    public static string KindIn(ReadOnlySpan<char> path) =>
        PartsOf(path.ToString()) is [var kind, ..] && KvPath.TryDecode(kind, out var decoded) is null ? decoded : "";

    /// <param name="http">The request.</param>
    /// <param name="path">The raw request path. An identity may contain slashes, which are percent-encoded.</param>
    /// <param name="caller">The caller, or null if the node requires no token.</param>
    /// <param name="onlyReads">Whether the caller may call only read-only methods.</param>
    public async ValueTask HandleAsync(HttpContext http, string path, Caller? caller, bool onlyReads)
    {
        var parts = PartsOf(path);
        var isCall = parts.Length == 3;
        var names = new string[parts.Length];
        for (var i = 0; i < parts.Length; i++)
        {
            if (KvPath.TryDecode(parts[i], out names[i]) is not { } wrong) continue;
            wrong.Message = wrong.Message.Replace("key", i switch { 0 => "kind", 1 => "identity", _ => "method" }, StringComparison.Ordinal);
            await JsonResponse.WriteAsync(http, wrong);
            return;
        }

        if (deadlines.TryRead(http, out var timeout) is { } unclear)
        {
            await JsonResponse.WriteAsync(http, unclear);
            return;
        }

        if (node.Grains is not { } grains) await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting"));
        else if (isCall) await CallAsync(http, grains.AwaitedFor(timeout), names, caller, onlyReads, deadlines.After(timeout));
        else if (names.Length == 0) await WriteAsync(http, KindFilter.Description(grains.Description, caller));
        else await LocateAsync(http, grains, names, deadlines.After(timeout));
    }

    static string[] PartsOf(string path) => path.Length <= Path.Length + 1 ? [] : path[(Path.Length + 1)..].Split('/');

    async ValueTask CallAsync(HttpContext http, IGrainOperations grains, string[] names, Caller? caller, bool onlyReads, CancellationToken deadline)
    {
        var held = 0;
        try
        {
            var (body, problem) = await RequestBody.ReadJsonAsync(http, bodies, deadline, mayBeEmpty: true);
            held = body.Length;
            problem ??= JsonCheck.Check(body.Span, "the body") ?? TopicRights.Refusal(caller, names[0], names[2], body, isProtobuf: false);
            if (problem is not null)
            {
                await JsonResponse.WriteAsync(http, problem);
                return;
            }

            var key = IdempotencyKey.Of(http);
            var (reply, failure) = await grains.CallAsync(names[0], names[1], names[2], body, isProtobuf: false, key, onlyReads, deadline);
            if (TopicRights.AuditEntryOf(names[0], names[1], names[2], body, isProtobuf: false, failure) is { } change)
                admin.Audit(new(change) { By = caller?.Name ?? "", From = $"{http.Connection.RemoteIpAddress}:{http.Connection.RemotePort}" });
            if (failure is null) await WriteAsync(http, reply.Memory);
            else await JsonResponse.WriteAsync(http, failure);
        }
        finally
        {
            if (held > 0) bodies.Give(held);
        }
    }

    async ValueTask LocateAsync(HttpContext http, IGrainOperations grains, string[] names, CancellationToken deadline)
    {
        var located = await grains.LocateAsync(names[0], names[1], deadline);
        if (located.Failure is { } failure) await JsonResponse.WriteAsync(http, failure);
        else
            await JsonResponse.WriteAsync(
                http, StatusCodes.Status200OK, (names, located, now: time.GetUtcNow()), static (json, l) => Write(json, l.names, l.located, l.now));
    }

    static void Write(Utf8JsonWriter json, string[] names, Located located, DateTimeOffset now)
    {
        json.WriteStartObject();
        json.WriteString("kind"u8, names[0]);
        json.WriteString("identity"u8, names[1]);
        json.WriteBoolean("active"u8, located.Active);
        json.WriteString("node"u8, located.Node);
        json.WriteNumber("partition"u8, located.Partition);
        if (located.Active) json.WriteString("since"u8, now.AddMilliseconds(-(double)located.ActiveMs));
        json.WriteString("why"u8, located.Why);
        json.WriteEndObject();
    }

    static async ValueTask WriteAsync(HttpContext http, ReadOnlyMemory<byte> json)
    {
        http.Response.ContentType = "application/json";
        await HttpMemory.SendAsync(http, json);
    }
}
