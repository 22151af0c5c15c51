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

    /// <summary>Executes a further <c>next</c>. It joins the earlier one, and sends the call again only if that has had no effect.</summary>
    public async Task<TReply> ResendAsync<TReply>(Task<TReply> earlier, Func<Task<TReply>> send)
    {
        if (MayResend) return await send();
        await ((Task)earlier).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        if (earlier.Exception?.InnerException is not { } error)
            return await earlier is var reply and not GrainReply { Failure.Outcome: OutcomeKind.NotExecuted } ? reply : await send();
        if (RequestFailedException.Find(error) is not { Outcome: OutcomeKind.Unknown } first) return await send();

        throw ExceptionOf(Failures.Unknown(
            first.Error,
            $"a filter retried {Method} of {Kind}/{Identity}, which may have taken effect, so it was not sent again. Give the call an "
                + $"idempotency key with Once, or put [Repeatable] on the interface's method. The earlier failure was: {first.Message}"));
    }
}
