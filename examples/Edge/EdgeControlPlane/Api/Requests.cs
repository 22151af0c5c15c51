namespace EdgeControlPlane;

/// <summary>Gives each request an ID and writes the changes that users make to the audit log with that ID.</summary>
public static partial class Requests
{
    const string IdHeader = "X-Request-ID";

    /// <summary>Adds the audit log middleware. It must wrap the error handling and the endpoints to see each request's final status.</summary>
    public static void UseAuditLog(this WebApplication app) => app.Use(async (http, next) =>
    {
        if (Rules.IsName(http.Request.Headers[IdHeader])) http.TraceIdentifier = http.Request.Headers[IdHeader]!;
        http.Response.OnStarting(() =>
        {
            http.Response.Headers[IdHeader] = http.TraceIdentifier;
            return Task.CompletedTask;
        });
        await next(http);
        var (caller, request) = (http.User, http.Request);
        if (HttpMethods.IsGet(request.Method) || caller.IsInRole(Access.Node) || caller.IsInRole(DeviceHandler.Name)) return;
        LogChange(app.Logger, caller.Identity?.Name ?? "nobody", request.Method, request.Path, http.Response.StatusCode, http.TraceIdentifier);
    });

    [LoggerMessage(Level = LogLevel.Information, Message = "{Who}: {Method} {Path}: {Status} ({Id})")]
    static partial void LogChange(ILogger log, string who, string method, string path, int status, string id);
}
