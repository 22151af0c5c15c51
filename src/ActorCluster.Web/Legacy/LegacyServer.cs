using System.Globalization;
using System.Text.Json.Nodes;
using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Access;
using Proto.Remote.GrpcNet;

namespace ActorCluster.Web.Legacy;

/// <summary>
/// Serves a legacy API on a dedicated port. It gives every request an id and a log line, and turns a handler's exception into an error response.
/// </summary>
/// <param name="api">The API to serve.</param>
/// <param name="listen">The listening address.</param>
/// <param name="tls">The listener's TLS options, or null for plain HTTP.</param>
/// <param name="memory">The node's memory budget, which limits the connections.</param>
/// <param name="time">The clock for request ids and durations.</param>
/// <param name="logs">The server's logger factory.</param>
/// <param name="guard">Requires an unrestricted token, sent as for the HTTP API. Null allows every caller.</param>
sealed partial class LegacyServer(
    ILegacyApi api, HostPort listen, TlsOptions? tls, MemoryBudget memory, TimeProvider time, ILoggerFactory logs, AccessGuard? guard = null)
    : HttpFrontDoor(listen, tls, memory, time, logs)
{
    readonly ILogger _log = logs.CreateLogger(api.GetType());
    readonly TimeProvider _time = time;
    readonly MemoryBudget _memory = memory;
    ulong _requests;

    protected override async Task AnswerAsync(DefaultHttpContext http)
    {
        http.Features.Set(_memory);
        var began = _time.GetTimestamp();
        var now = _time.GetUtcNow() - DateTimeOffset.UnixEpoch;
        http.Response.Headers["X-Request-ID"] = string.Create(
            CultureInfo.InvariantCulture,
            $"req-{(long)now.TotalMicroseconds * 1000}-{Interlocked.Increment(ref _requests)}");
        try
        {
            if (await RefusalOfAsync(http) is not { } refused) await api.AnswerAsync(http);
            else await RefuseAsync(http, refused);
        }
        catch (Exception e) when (e is not Microsoft.AspNetCore.Http.BadHttpRequestException && !http.RequestAborted.IsCancellationRequested
            && !http.Response.HasStarted)
        {
            LogFailed(e, http.Request.Method);
            await LegacyJson.WriteAsync(
                http,
                StatusCodes.Status500InternalServerError,
                new JsonObject { ["ok"] = false, ["error"] = "internal_error", ["message"] = "internal error" });
        }

        LogRequest(http.Request.Method, http.Request.Path, http.Response.StatusCode, _time.GetElapsedTime(began).TotalMilliseconds);
    }

    protected override Task RejectAsync(DefaultHttpContext http, string reason) =>
        RefuseAsync(http, Failures.NotExecuted(ErrorCode.Refused, reason)).AsTask();

    static ValueTask RefuseAsync(HttpContext http, Failure failure) => LegacyJson.WriteAsync(
        http, HttpErrors.StatusOf(failure), new JsonObject { ["ok"] = false, ["error"] = failure.Code.ToString(), ["message"] = failure.Message });

    async ValueTask<Failure?> RefusalOfAsync(HttpContext http)
    {
        if (guard is null || http.Request.Path == "/health") return null;
        var isRead = HttpRights.IsRead(http.Request.Method) || http.Request.Path.Value is "/get-item" or "/query-items"; // These two reads use POST.
        var role = isRead ? AccessRole.Reader : AccessRole.Writer;
        var credential = Credential.OfHeader(http.Request.Headers.Authorization);
        await guard.PrepareAsync(credential);
        return guard.Enter(credential, http.Connection).Refusal(new(role, AccessScope.Everything));
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Method} {Path} {Status} {Milliseconds:0.0} ms")]
    partial void LogRequest(string method, string path, int status, double milliseconds);

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} failed")]
    partial void LogFailed(Exception error, string method);
}

/// <summary>The request handler of a legacy API. It may throw exceptions.</summary>
interface ILegacyApi
{
    Task AnswerAsync(HttpContext http);
}
