using System.Globalization;
using ActorCluster.Protocol;
using Grpc.Core;

namespace ActorCluster.Web.Grpc;

/// <summary>Maps a failure to a gRPC status and to text trailers that every language can read.</summary>
static class GrpcErrors
{
    public const string Code = "actorcluster-code";
    public const string Outcome = "actorcluster-outcome";
    public const string RetrySafe = "actorcluster-retry-safe";
    public const string RetryAfter = "actorcluster-retry-after-ms";

    /// <summary>
    /// Returns the status code for a failure. UNAVAILABLE always means that the call had no effect, because clients retry it automatically.
    /// </summary>
    public static StatusCode StatusOf(Failure failure) => failure.Code switch
    {
        ErrorCode.NotFound or ErrorCode.UnknownKind or ErrorCode.LeaseEnded => StatusCode.NotFound,
        ErrorCode.InvalidArgument or ErrorCode.KeyTooLong or ErrorCode.ValueTooLarge or ErrorCode.MalformedJson => StatusCode.InvalidArgument,
        ErrorCode.UnknownCaller => StatusCode.Unauthenticated,
        ErrorCode.Refused => StatusCode.PermissionDenied,
        ErrorCode.PreconditionFailed or ErrorCode.NotANumber or ErrorCode.NumberTooLarge => StatusCode.FailedPrecondition,
        ErrorCode.Conflict or ErrorCode.SessionExpired or ErrorCode.Interrupted or ErrorCode.Deadlock => StatusCode.Aborted,
        ErrorCode.PositionTooOld => StatusCode.OutOfRange,
        ErrorCode.DeadlineExceeded => StatusCode.DeadlineExceeded,
        ErrorCode.Internal or ErrorCode.GrainFailed or ErrorCode.ActivationFailed => StatusCode.Internal,
        _ when failure.Outcome == OutcomeKind.Unknown => StatusCode.DeadlineExceeded,
        ErrorCode.Overloaded or ErrorCode.TooManyRequests => StatusCode.ResourceExhausted,
        _ => StatusCode.Unavailable,
    };

    /// <summary>Rejects a call before it reaches its service, with the response that gRPC calls Trailers-Only.</summary>
    public static void Write(HttpResponse response, Failure failure)
    {
        var error = Of(failure);
        response.ContentType = "application/grpc";
        response.Headers.GrpcStatus = ((int)error.StatusCode).ToString(CultureInfo.InvariantCulture);
        response.Headers.GrpcMessage = Uri.EscapeDataString(error.Status.Detail);
        foreach (var trailer in error.Trailers) response.Headers[trailer.Key] = trailer.Value;
    }

    public static RpcException Of(Failure failure)
    {
        var message = failure.Message.Length <= WebLimits.GrpcErrorLength ? failure.Message : failure.Message[..WebLimits.GrpcErrorLength] + "…";
        var trailers = new Metadata
        {
            { Code, failure.Code.ToString() },
            { Outcome, failure.Outcome.ToString() },
            { RetrySafe, HttpErrors.RetrySafe(HttpErrors.StatusOf(failure), failure.Outcome) ? "true" : "false" },
        };
        if (failure.RetryAfterMs > 0) trailers.Add(RetryAfter, failure.RetryAfterMs.ToString(CultureInfo.InvariantCulture));
        return new RpcException(new Status(StatusOf(failure), message), trailers);
    }
}
