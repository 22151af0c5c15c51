using System.Text.Json;
using ActorCluster.Protocol;
using Amazon.Runtime;
using Microsoft.AspNetCore.Diagnostics;

namespace EdgeControlPlane;

/// <summary>Converts every failed request into an <see cref="ErrorBody"/> response.</summary>
public static class Errors
{
    public static void UseErrorBodies(this WebApplication app)
    {
        app.UseExceptionHandler(new ExceptionHandlerOptions
        {
            ExceptionHandler = http => WriteAsync(http, Of(http.Features.Get<IExceptionHandlerFeature>()!.Error)),
            // Log only unexpected exceptions.
            SuppressDiagnosticsCallback = context => Of(context.Exception).Status != StatusCodes.Status500InternalServerError,
        });
        app.UseStatusCodePages(context => WriteAsync(context.HttpContext, OfStatus(context.HttpContext.Response.StatusCode)));
    }

    static (int Status, ErrorInfo Error) Of(Exception error) => error switch
    {
        InvalidRequestException e => (400, new ErrorInfo("VALIDATION_FAILED", e.Message, Details: e.Fields)),
        BadHttpRequestException { InnerException: JsonException e } => (400, BindingErrors.Body(e)),
        BadHttpRequestException { StatusCode: 400 } e => (400, BindingErrors.Request(e)),
        BadHttpRequestException e => OfStatus(e.StatusCode),
        UnauthenticatedException => OfStatus(401),
        ForbiddenException e => (403, new ErrorInfo("FORBIDDEN", e.Message)),
        NotFoundException e => (404, new ErrorInfo("NOT_FOUND", e.Message)),
        RequestFailedException { Error: ErrorCode.Refused or ErrorCode.Conflict } e => (409, new ErrorInfo("CONFLICT", e.Message)),
        RequestFailedException e when e.IsTransient || e.Error != ErrorCode.GrainFailed =>
            (503, new ErrorInfo("UNAVAILABLE", e.Message, Retryable: true)),
        AmazonServiceException or AmazonClientException or HttpRequestException =>
            (503, new ErrorInfo("UNAVAILABLE", $"the module storage failed: {error.Message}", Retryable: true)),
        _ => (500, new ErrorInfo("INTERNAL", "internal error; search the log for the request id")),
    };

    static (int Status, ErrorInfo Error) OfStatus(int status) => (status, status switch
    {
        401 => new ErrorInfo("UNAUTHENTICATED", "a valid token is required: Authorization: Bearer …"),
        403 => new ErrorInfo("FORBIDDEN", "the token does not allow this"),
        404 => new ErrorInfo("NOT_FOUND", "unknown path"),
        405 => new ErrorInfo("METHOD_NOT_ALLOWED", "this method is not allowed for this path"),
        415 => new ErrorInfo("UNSUPPORTED_MEDIA_TYPE", "send JSON, as Content-Type: application/json"),
        429 => new ErrorInfo("TOO_MANY_REQUESTS", "too many requests; retry after the time in Retry-After", Retryable: true),
        _ => new ErrorInfo("FAILED", $"the request failed with status {status}", Retryable: status >= 500),
    });

    static Task WriteAsync(HttpContext http, (int Status, ErrorInfo Error) answer)
    {
        http.Response.StatusCode = answer.Status;
        return http.Response.WriteAsJsonAsync(new ErrorBody(answer.Error), EdgeJson.Options);
    }
}
