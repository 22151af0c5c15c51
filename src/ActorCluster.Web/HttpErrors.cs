using ActorCluster.Protocol;

namespace ActorCluster.Web;

/// <summary>Maps failures to HTTP status codes.</summary>
static class HttpErrors
{
    /// <summary>
    /// Returns the status code for a failure. 4xx: the request must be changed. 503: it had no effect, and may succeed later or on another node. 504:
    /// the deadline passed, or the outcome is unknown. 500: an internal error.
    /// </summary>
    public static int StatusOf(Failure failure) => failure.Code switch
    {
        ErrorCode.NotFound or ErrorCode.UnknownKind or ErrorCode.LeaseEnded => StatusCodes.Status404NotFound,
        ErrorCode.InvalidArgument or ErrorCode.KeyTooLong or ErrorCode.MalformedJson => StatusCodes.Status400BadRequest,
        ErrorCode.UnknownCaller => StatusCodes.Status401Unauthorized,
        ErrorCode.Refused => StatusCodes.Status403Forbidden,
        ErrorCode.TooManyRequests => StatusCodes.Status429TooManyRequests,
        ErrorCode.PreconditionFailed => StatusCodes.Status412PreconditionFailed,
        ErrorCode.ValueTooLarge => StatusCodes.Status413PayloadTooLarge,
        ErrorCode.Conflict or ErrorCode.SessionExpired or ErrorCode.NotANumber or ErrorCode.NumberTooLarge => StatusCodes.Status409Conflict,
        ErrorCode.PositionTooOld => StatusCodes.Status410Gone,
        ErrorCode.DeadlineExceeded => StatusCodes.Status504GatewayTimeout,
        ErrorCode.Internal or ErrorCode.GrainFailed or ErrorCode.ActivationFailed => StatusCodes.Status500InternalServerError,
        ErrorCode.Interrupted or ErrorCode.Deadlock => StatusCodes.Status500InternalServerError,
        _ => failure.Outcome == OutcomeKind.Unknown ? StatusCodes.Status504GatewayTimeout : StatusCodes.Status503ServiceUnavailable,
    };

    /// <summary>Returns whether the same request can be retried: it certainly had no effect, and a retry may succeed.</summary>
    public static bool RetrySafe(int status, OutcomeKind outcome) =>
        status is >= StatusCodes.Status500InternalServerError or StatusCodes.Status429TooManyRequests && outcome == OutcomeKind.NotExecuted;
}
