using Proto.Remote;

namespace Proto;

/// <summary>Ends requests to other systems as soon as the connection is lost, instead of after their time, and says why one was not delivered.</summary>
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
            // The engine's word for a token that has ended before it looks, which nobody who sets a deadline expects.
            throw TooLate();
        }

        static TimeoutException TooLate() => new("the request was not sent: its time was over");
    }

    /// <summary>The engine's own request keeps the headers of a dead letter's answer to itself.</summary>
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
            // The engine's word for an endpoint that has ended between being found and being used.
            throw Lost();
        }
        catch (TimeoutException) when (loss.IsCancellationRequested && !ct.IsCancellationRequested)
        {
            throw Lost();
        }

        return MessageEnvelope.UnwrapMessage(answer) switch
        {
            DeadLetterResponse when UndeliveredException.ReasonIn(answer) is { } reason => throw new UndeliveredException(target, reason),
            // What the engine was sending when the connection broke becomes a dead letter too, and may have arrived.
            DeadLetterResponse when loss.IsCancellationRequested => throw Lost(),
            DeadLetterResponse when endpoints.WhyNotConnected(target.Address) is { } reason => throw new UndeliveredException(target, reason),
            DeadLetterResponse => throw new DeadLetterException(target),
            null => default!,
            T reply => reply,
            _ when typeof(T) == typeof(MessageEnvelope) => (T)(object)MessageEnvelope.Wrap(answer),
            var other => throw new InvalidOperationException($"{target.ToDiagnosticString()} answered {other.GetType()}, and not {typeof(T)}"),
        };

        UnknownOutcomeException Lost() => new(target, "the connection was lost before an answer came");
    }
}
