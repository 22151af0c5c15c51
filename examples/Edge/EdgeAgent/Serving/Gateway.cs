using Edge.Contracts;
using EdgeAgent.Sync;
using EdgeAgent.Wasm;
using Microsoft.Extensions.Options;

namespace EdgeAgent.Serving;

/// <summary>Handles HTTP requests by routing them to functions.</summary>
public sealed class Gateway(Deployer deployer, AgentMetrics metrics, IOptions<AgentOptions> settings, TimeProvider time, ILogger<Gateway> logger)
{
    /// <summary>Connection-level headers, which only the server may set (RFC 9110, 7.6.1).</summary>
    static readonly HashSet<string> OfConnection = new(StringComparer.OrdinalIgnoreCase)
    {
        "Connection", "Content-Length", "Keep-Alive", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding", "Upgrade",
    };

    public async Task AnswerAsync(HttpContext http)
    {
        var (table, request) = (deployer.Table, http.Request);
        var match = table.Routes.Match(request.Host.Host, request.Path.Value ?? "/", request.Method);
        if (match.Route is not { FunctionId: var id })
        {
            await RefuseRouteAsync(http, match.Allowed);
            return;
        }

        var began = time.GetTimestamp();
        try
        {
            var function = table.Functions.GetValueOrDefault(id)
                ?? throw new FunctionException(FunctionFault.Missing, $"{id} is not deployed here") { RetryAfter = settings.Value.Heartbeat };
            var answer = await function.CallAsync(await ReadAsync(request, match.Parameters!, http.RequestAborted), http.RequestAborted);
            metrics.Invoked(id, answer.Status, time.GetElapsedTime(began));
            await WriteAsync(http, answer);
        }
        catch (FunctionException e)
        {
            var (status, code) = StatusOf(e.Fault);
            metrics.Invoked(id, status, time.GetElapsedTime(began));
            if (e.IsFailure) logger.LogWarning("{Function} failed with {Status}: {Failure}", id, status, e.Message);
            if (e.RetryAfter is { } wait) http.Response.Headers.RetryAfter = Math.Ceiling(wait.TotalSeconds).ToString(null, null);
            await RefuseAsync(http, status, new ErrorInfo(code, e.Message, Retryable: e.RetryAfter is not null || e.Fault == FunctionFault.TimedOut));
        }
        catch (BadHttpRequestException e)
        {
            await RefuseAsync(http, e.StatusCode, new ErrorInfo("BAD_REQUEST", e.Message));
        }
        catch (OperationCanceledException) when (http.RequestAborted.IsCancellationRequested)
        {
            logger.LogDebug("{Function}: the client disconnected", id);
        }
    }

    static (int Status, string Code) StatusOf(FunctionFault fault) => fault switch
    {
        FunctionFault.OverQuota => (StatusCodes.Status429TooManyRequests, "QUOTA_EXCEEDED"),
        FunctionFault.BadAnswer => (StatusCodes.Status502BadGateway, "BAD_FUNCTION_ANSWER"),
        FunctionFault.TimedOut => (StatusCodes.Status504GatewayTimeout, "FUNCTION_TIMEOUT"),
        FunctionFault.Missing or FunctionFault.Resting or FunctionFault.Busy => (StatusCodes.Status503ServiceUnavailable, "FUNCTION_UNAVAILABLE"),
        _ => (StatusCodes.Status500InternalServerError, "FUNCTION_FAILED"),
    };

    static Task RefuseRouteAsync(HttpContext http, IReadOnlyList<string> allowed)
    {
        var (host, path, methods) = (http.Request.Host.Host, http.Request.Path, string.Join(", ", allowed));
        if (allowed.Count == 0)
            return RefuseAsync(http, StatusCodes.Status404NotFound, new ErrorInfo("NOT_FOUND", $"there is no route for {host}{path}"));
        http.Response.Headers.Allow = methods;
        return RefuseAsync(http, StatusCodes.Status405MethodNotAllowed, new ErrorInfo("METHOD_NOT_ALLOWED", $"{path} allows only {methods}"));
    }

    static Task RefuseAsync(HttpContext http, int status, ErrorInfo error)
    {
        http.Response.StatusCode = status;
        return http.Response.WriteAsJsonAsync(new ErrorBody(error), EdgeJson.Options);
    }

    /// <summary>Buffers the request. The server aborts a body that exceeds <c>MaxRequestBodySize</c>.</summary>
    static async Task<FunctionRequest> ReadAsync(HttpRequest request, IReadOnlyDictionary<string, string> parameters, CancellationToken ct)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body, ct);
        return new FunctionRequest
        {
            Method = request.Method,
            Path = request.Path.Value ?? "/",
            Host = request.Host.Host,
            Parameters = parameters,
            Query = request.Query.ToDictionary(q => q.Key, q => q.Value.ToString()),
            Headers = request.Headers.ToDictionary(h => h.Key.ToLowerInvariant(), h => h.Value.ToString()),
            Body = body.GetBuffer().AsMemory(0, (int)body.Length),
        };
    }

    static async Task WriteAsync(HttpContext http, FunctionAnswer answer)
    {
        http.Response.StatusCode = answer.Status;
        foreach (var (name, value) in answer.Headers)
        {
            if (!OfConnection.Contains(name)) http.Response.Headers.Append(name, value);
        }

        if (answer.Status is StatusCodes.Status204NoContent or StatusCodes.Status205ResetContent or StatusCodes.Status304NotModified) return;
        http.Response.ContentLength = answer.Body.Length;
        if (!HttpMethods.IsHead(http.Request.Method)) await http.Response.Body.WriteAsync(answer.Body, http.RequestAborted);
    }
}
