using System.Text.Json;
using ActorCluster.Protocol;
using Amazon.Runtime;
using Microsoft.AspNetCore.Diagnostics;

namespace EdgeControlPlane;

/// <summary>Every request that fails is answered with an <see cref="ErrorBody"/>.</summary>
public static class Errors
{
    public static void UseErrorBodies(this WebApplication app)
    {
        app.UseExceptionHandler(new ExceptionHandlerOptions
        {
            ExceptionHandler = http => WriteAsync(http, Of(http.Features.Get<IExceptionHandlerFeature>()!.Error)),
            // Only what nobody expected is news for the log.
            SuppressDiagnosticsCallback = context => Of(context.Exception).Status != StatusCodes.Status500InternalServerError,
        });
        app.UseStatusCodePages(context => WriteAsync(context.HttpContext, OfStatus(context.HttpContext.Response.StatusCode)));
    }

    static (int Status, ErrorInfo Error) Of(Exception error) => error switch
    {
        InvalidRequestException e => (400, new ErrorInfo("VALIDATION_FAILED", e.Message, Details: e.Fields)),
        BadHttpRequestException { InnerException: JsonException e } => (400, Unreadable.Body(e)),
        BadHttpRequestException { StatusCode: 400 } e => (400, Unreadable.Request(e)),
        BadHttpRequestException e => OfStatus(e.StatusCode),
        UnauthenticatedException => OfStatus(401),
        ForbiddenException e => (403, new ErrorInfo("FORBIDDEN", e.Message)),
        NotFoundException e => (404, new ErrorInfo("NOT_FOUND", e.Message)),
        RequestFailedException { Error: ErrorCode.Refused or ErrorCode.Conflict } e => (409, new ErrorInfo("CONFLICT", e.Message)),
        RequestFailedException e when e.IsTransient || e.Error != ErrorCode.GrainFailed => (503, new ErrorInfo("UNAVAILABLE", e.Message, Retryable: true)),
        AmazonServiceException or HttpRequestException =>
            (503, new ErrorInfo("UNAVAILABLE", $"the storage of modules fails: {error.Message}", Retryable: true)),
        _ => (500, new ErrorInfo("INTERNAL", "this went wrong here: the log says more, under the request's id")),
    };

    static (int Status, ErrorInfo Error) OfStatus(int status) => (status, status switch
    {
        401 => new ErrorInfo("UNAUTHENTICATED", "show a token that is good here: Authorization: Bearer …"),
        403 => new ErrorInfo("FORBIDDEN", "the token does not allow this"),
        404 => new ErrorInfo("NOT_FOUND", "there is nothing at this address"),
        405 => new ErrorInfo("METHOD_NOT_ALLOWED", "not with this method"),
        415 => new ErrorInfo("UNSUPPORTED_MEDIA_TYPE", "send JSON, as Content-Type: application/json"),
        429 => new ErrorInfo("TOO_MANY_REQUESTS", "Retry-After says when to come again", Retryable: true),
        _ => new ErrorInfo("FAILED", $"the answer is {status}", Retryable: status >= 500),
    });

    static Task WriteAsync(HttpContext http, (int Status, ErrorInfo Error) answer)
    {
        http.Response.StatusCode = answer.Status;
        return http.Response.WriteAsJsonAsync(new ErrorBody(answer.Error), EdgeJson.Options);
    }
}
