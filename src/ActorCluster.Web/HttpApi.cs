using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;
using ActorCluster.Web.Description;
using ActorCluster.Web.Input;
using ActorCluster.Web.Keys;
using ActorCluster.Web.OpenId;
using ActorCluster.Web.Routing;
using BadRequest = Microsoft.AspNetCore.Http.BadHttpRequestException;

namespace ActorCluster.Web;

/// <summary>
/// A node's HTTP API: keys, tables, grains, cluster state, metrics and the dashboard. It serves requests from the node's own
/// <see cref="HttpServer"/> or from an application's server.
/// </summary>
sealed partial class HttpApi : IDisposable
{
    /// <summary>The API's paths, as ASP.NET Core route patterns.</summary>
    public static readonly IReadOnlyList<string> Paths =
        ["/v1/{**path}", "/health/{**path}", "/metrics", "/dashboard/{**path}", ApiDescription.DocumentPath, ApiDescription.PagePath + "/{**path}"];

    /// <summary>Returns whether a path belongs to the OpenAPI description or its page.</summary>
    public static bool IsDescription(string path) => ApiDescription.Serves(path);

    readonly MemoryBudget _memory;
    readonly HttpHandlers _handlers;
    readonly HttpGate? _gate;
    readonly OriginPolicy _origins;
    readonly IAdminQueries _node;
    readonly ILogger _log;

    public HttpApi(HttpApiSettings settings, IKvOperations kv, IAdminQueries admin, TimeProvider time, ILoggerFactory logs)
    {
        _memory = settings.Memory ?? MemoryBudget.OfProcess();
        _handlers = new HttpHandlers(settings, _memory, kv, admin, time, logs);
        _gate = settings.Guard is { } guard ? new HttpGate(guard, settings.Origins) : null;
        _origins = settings.Origins;
        _node = admin;
        _log = logs.CreateLogger("http");
    }

    public void Dispose() => _handlers.Dispose();

    /// <summary>Serves a request. Throws only if the request is malformed or the response has already started.</summary>
    /// <param name="http">The request.</param>
    /// <param name="outside">The number of leading path segments that belong to the hosting application.</param>
    public async Task AnswerAsync(HttpContext http, int outside = 0)
    {
        // This comes first, because setting a feature makes the context look up all the others again.
        http.Features.Set(_memory);
        // A cached response would not be a linearizable read or a current health status.
        http.Response.Headers.CacheControl = "no-store";
        // A caller that reused the connection could send its next request just as it closes, and would never know whether it was executed.
        if (_node.IsStopping) http.Response.Headers.Connection = "close";
        try
        {
            if (_node.IsApplicationNode && !IsOfApplicationNode(RouteTable.Match(http, outside)))
            {
                const string Message = "an application node serves only /health and /metrics; send this request to a storage node";
                await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.NotFound, Message));
            }
            else if (_node.IsApplicationNode && _gate is not null && !RouteTable.Match(http, outside).IsAnonymous)
            {
                await CheckReaderAndDispatchAsync(http, outside);
            }
            else if (_gate is null or { IsInsecure: true } && _origins.Check(http) is { } reason)
            {
                await JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.Refused, reason));
            }
            else if (_gate is not null)
            {
                await _gate.PrepareAsync(http);
                await AuthorizeAndDispatchAsync(http, _gate, outside);
            }
            else
            {
                await DispatchAsync(RouteTable.Match(http, outside));
            }
        }
        catch (BadRequest)
        {
            throw; // The request is malformed, and Kestrel responds to it.
        }
        catch (Exception e) when (!http.RequestAborted.IsCancellationRequested)
        {
            LogFailed(e, http.Request.Method);
            if (http.Response.HasStarted) throw;
            await JsonResponse.WriteAsync(http, new Failure
            {
                Outcome = HttpMethods.IsGet(http.Request.Method) ? OutcomeKind.NotExecuted : OutcomeKind.Unknown,
                Code = ErrorCode.Internal,
                Message = $"{e.GetType().Name}: {e.Message}",
            });
        }
    }

    static bool IsOfApplicationNode(RoutedRequest request) =>
        request.Resource.Template.StartsWith("/health", StringComparison.Ordinal) || request.Resource.Template == "/metrics";

    async ValueTask CheckReaderAndDispatchAsync(HttpContext http, int outside)
    {
        var rejection = Credential.TokenIn(http.Request.Headers.Authorization.ToString()) is { } token
            ? await _node.CheckReaderAsync(token)
            : Failures.NotExecuted(ErrorCode.UnknownCaller, "a token is required (docs/guides/security.md)");
        await (rejection is null ? DispatchAsync(RouteTable.Match(http, outside)) : JsonResponse.WriteAsync(http, rejection));
    }

    ValueTask AuthorizeAndDispatchAsync(HttpContext http, HttpGate gate, int outside)
    {
        var request = RouteTable.Match(http, outside);
        if (request.IsAnonymous) return DispatchAsync(request);
        if (gate.Authorize(request, out var caller) is { } rejection) return JsonResponse.WriteAsync(http, rejection);
        return HttpGate.IsStream(request) ? DispatchStreamAsync(http, outside, caller!) : DispatchAsync(request with { Caller = caller });
    }

    /// <summary>Ends a streaming response when the caller's token expires or is revoked.</summary>
    async ValueTask DispatchStreamAsync(HttpContext http, int outside, Caller caller)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, caller.Ended);
        http.RequestAborted = end.Token;
        await DispatchAsync(RouteTable.Match(http, outside) with { Caller = caller });
    }

    ValueTask DispatchAsync(RoutedRequest request)
    {
        if (RequestCheck.Check(request.Http, request.Path) is { } invalid) return JsonResponse.WriteAsync(request.Http, invalid);
        if (!request.Resource.Group.BudgetsResponses) request.Http.Features.Set<MemoryBudget>(null);
        return RouteTable.DispatchAsync(_handlers, request);
    }

    [LoggerMessage(Level = LogLevel.Error, Message = "{Method} failed")]
    partial void LogFailed(Exception error, string method);
}

/// <summary>The node settings that the HTTP API uses.</summary>
/// <param name="NodeName">The name of the node, for /health.</param>
/// <param name="RequestTimeout">The timeout of a request that does not specify one.</param>
/// <param name="Metrics">Whether metrics are collected and served.</param>
/// <param name="Memory">The node's memory budget, or null for all the memory of this process.</param>
/// <param name="Guard">Authenticates callers by token, or null to allow every caller that reaches the API.</param>
/// <param name="Issuer">The OpenID Connect issuer for dashboard sign-in, or null for cluster tokens only.</param>
sealed record HttpApiSettings(
    string NodeName, TimeSpan RequestTimeout, bool Metrics = true, MemoryBudget? Memory = null, AccessGuard? Guard = null,
    OpenIdIssuer? Issuer = null)
{
    /// <summary>Gets the policy for web pages. Without tokens it applies to every request, and with tokens to writes that use the cookie.</summary>
    public OriginPolicy Origins { get; init; } = new([]);
}
