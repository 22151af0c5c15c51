using Proto.Remote;

namespace Proto;

/// <summary>
/// A root context that fails a request to another system as soon as the connection is lost instead of at its timeout, and reports why a request was
/// not delivered.
/// </summary>
sealed class PromptRootContext(IRootContext context) : RootContextDecorator(context)
{
    public override async Task<T> RequestAsync<T>(PID target, object message, CancellationToken cancellationToken)
    {
        if (cancellationToken.IsCancellationRequested) throw TooLate();
        var request = !string.Equals(target.Address, System.Address, StringComparison.Ordinal) && System.Extensions.Get<Endpoints>() is { } endpoints
            ? RequestAsync<T>(target, message, endpoints, cancellationToken)
            : base.RequestAsync<T>(target, message, cancellationToken);
        try
        {
            return await request.ConfigureAwait(false);
        }
        catch (ArgumentException) when (cancellationToken.IsCancellationRequested)
        {
            // Proto.Actor throws this if the token is already canceled when it checks, which a caller that sets a deadline does not expect.
            throw TooLate();
        }

        static TimeoutException TooLate() => new("the request timed out before it was sent");
    }

    /// <summary>
    /// Sends a remote request. This replaces Proto.Actor's implementation, which does not expose the headers of a dead letter response.
    /// </summary>
    async Task<T> RequestAsync<T>(PID target, object message, Endpoints endpoints, CancellationToken ct)
    {
        var loss = endpoints.LossOf(target.Address);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(ct, loss);
        using var future = GetFuture();
        object answer;
        try
        {
            Send(target, MessageEnvelope.WithSender(message, future.Pid));
            answer = await future.GetTask(either.Token).ConfigureAwait(false);
        }
        catch (ObjectDisposedException)
        {
            // Proto.Actor throws this if the endpoint was closed between being looked up and being used. It may have queued the message.
            if (!loss.IsCancellationRequested && endpoints.WhyNotConnected(target.Address) is { } reason)
                throw new UndeliveredException(target, reason);
            throw Lost();
        }
        catch (TimeoutException) when (loss.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw Lost();
        }

        return MessageEnvelope.UnwrapMessage(answer) switch
        {
            DeadLetterResponse when UndeliveredException.ReasonIn(answer) is { } reason => throw new UndeliveredException(target, reason),
            // A message that was being sent when the connection broke also becomes a dead letter, but it may have arrived.
            DeadLetterResponse when loss.IsCancellationRequested => throw Lost(),
            DeadLetterResponse when endpoints.WhyNotConnected(target.Address) is { } reason => throw new UndeliveredException(target, reason),
            DeadLetterResponse => throw new DeadLetterException(target),
            Cluster.GrainErrorResponse response when MessageRejections.ErrorOf(response, target.ToDiagnosticString()) is { } error => throw error,
            null => default!,
            T reply => reply,
            _ when typeof(T) == typeof(MessageEnvelope) => (T)(object)MessageEnvelope.Wrap(answer),
            var other => throw new InvalidOperationException($"{target.ToDiagnosticString()} responded with {other.GetType()}; expected {typeof(T)}"),
        };

        UnknownOutcomeException Lost() => new(target, "the connection was lost before a response arrived");
    }
}
