using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>An exception as a workflow's history records it.</summary>
public sealed class WorkflowError
{
    internal const int MaxMessageLength = 1_000;

    const int MaxDetailLength = 4_000;

    internal WorkflowError(Error stored) => Stored = stored;

    /// <summary>Gets the full name of the exception's class, or an empty string if no exception was thrown.</summary>
    public string Type => Stored.Types_.FirstOrDefault("");

    /// <summary>Gets the first 1,000 characters of the message.</summary>
    public string Message => Stored.Message;

    /// <summary>Gets the first 4,000 characters of the exception's text, with stack traces and inner exceptions.</summary>
    public string Detail => Stored.Detail;

    internal Error Stored { get; }

    /// <summary>Returns whether the exception had a class, or one that derives from it. The class can move to another namespace.</summary>
    public bool Is<TException>() where TException : Exception => ErrorTypes.Includes(Stored, typeof(TException));

    /// <summary>Returns the class and the message.</summary>
    public override string ToString() => Type.Length > 0 ? $"{Type}: {Message}" : Message;

    internal static Error Of(string message) => new() { Message = Shorten(message, MaxMessageLength) };

    /// <summary>Records the original exception, also if it has passed through a grain call or another operation.</summary>
    internal static Error Of(Exception error)
    {
        var recorded = error switch
        {
            WorkflowOperationException failed => Of(failed.Message, failed.Error.Stored),
            RequestFailedException { Error: ErrorCode.Refused } => Of(error.Message, ErrorTypes.Of(typeof(GrainRefusedException))),
            RequestFailedException { InnerException: RemoteGrainException remote } => Of(remote.Message, ErrorTypes.Of(remote.TypeName)),
            _ => Of(error.Message, ErrorTypes.Of(error.GetType())),
        };
        recorded.Detail = Shorten(error.ToString(), MaxDetailLength);
        return recorded;
    }

    static Error Of(string message, Error classes) => new(classes) { Message = Shorten(message, MaxMessageLength) };

    /// <summary>This also replaces unpaired surrogates, which the journal would reject.</summary>
    static string Shorten(string text, int length) => string.Concat(text.EnumerateRunes().Take(length));
}
