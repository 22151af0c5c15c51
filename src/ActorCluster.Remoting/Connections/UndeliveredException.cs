namespace Proto;

/// <summary>A dead letter exception that includes the reason.</summary>
sealed class UndeliveredException(PID target, string reason) : DeadLetterException(target)
{
    const string ReasonHeader = "dead-letter-reason";

    /// <summary>Creates the exception for a virtual actor, whose PID the caller does not know.</summary>
    public UndeliveredException(string target, string reason) : this(new PID(), reason) => Message = Describe(target, reason);

    public override string Message { get; } = Describe(target.ToDiagnosticString(), reason);

    /// <summary>Creates the dead letter response for a sender that is waiting for a reply.</summary>
    public static MessageEnvelope Tell(PID target, string reason) =>
        new(new DeadLetterResponse { Target = target }, null, MessageHeader.Empty.With(ReasonHeader, reason));

    /// <summary>Returns the reason in a dead letter response, or null if it has none.</summary>
    public static string? ReasonIn(object answer) => MessageEnvelope.UnwrapHeader(answer).GetOrDefault(ReasonHeader);

    static string Describe(string target, string reason) => $"the message to {target} was not delivered: {reason}";
}
