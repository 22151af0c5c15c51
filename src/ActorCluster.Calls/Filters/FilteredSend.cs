using System.Reflection;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Grains;

namespace ActorCluster.Calls;

/// <summary>A call that passes through outgoing filters, which may call <c>next</c> several times. It is still one call.</summary>
/// <param name="Kind">The grain's kind.</param>
/// <param name="Identity">The grain's identity.</param>
/// <param name="Method">The name of the method.</param>
/// <param name="Message">The message or the arguments.</param>
/// <param name="ExceptionOf">Creates the exception that the caller's process throws for a failure.</param>
readonly record struct FilteredSend(string Kind, string Identity, string Method, object? Message, Func<Failure, RequestFailedException> ExceptionOf)
{
    public MethodInfo? Declared { get; init; }

    /// <summary>Gets whether sending it again has no second effect, or a harmless one.</summary>
    public bool MayResend { get; init; }

    /// <summary>Returns what a further <c>next</c> awaits instead of sending the call again, or null if it may be sent.</summary>
    public Task<TReply>? Resume<TReply>(Task<TReply> earlier)
    {
        if (MayResend) return null;
        if (!earlier.IsCompleted) return earlier;
        if (earlier.IsCompletedSuccessfully) return earlier.Result is GrainReply { Failure.Outcome: OutcomeKind.NotExecuted } ? null : earlier;

        // A canceled task reveals its exception only to an awaiter.
        try
        {
            earlier.GetAwaiter().GetResult();
            return null;
        }
        catch (Exception e)
        {
            if (RequestFailedException.Find(e) is not { Outcome: OutcomeKind.Unknown } first) return null;
            return Task.FromException<TReply>(ExceptionOf(Failures.Unknown(
                first.Error,
                $"a filter retried {Method} of {Kind}/{Identity}, which may have taken effect, so it was not sent again. Give the call an "
                    + $"idempotency key with Once, or put [Repeatable] on the interface's method. The first failure was: {first.Message}")));
        }
    }
}
