using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>An exception as a workflow's history records it.</summary>
public sealed class WorkflowError
{
    internal const int MaxMessageLength = 1_000;

    const int MaxDetailLength = 4_000;
    const int MaxInner = 16;
    const int MaxInnerMessageLength = 200;

    internal WorkflowError(Error stored) => Stored = stored;

    /// <summary>Gets the full name of the exception's class, or an empty string if no exception was thrown.</summary>
    public string Type => Stored.Types_.FirstOrDefault("");

    /// <summary>Gets the first 1,000 characters of the message.</summary>
    public string Message => Stored.Message;

    /// <summary>Gets the first 4,000 characters of the exception's text, with stack traces and inner exceptions.</summary>
    public string Detail => Stored.Detail;

    /// <summary>Gets the first 16 inner exceptions at all depths, with the first 200 characters of their messages.</summary>
    public IReadOnlyList<WorkflowError> InnerErrors => [.. Stored.Inner.Select(inner => new WorkflowError(inner))];

    internal Error Stored { get; }

    /// <summary>Returns whether the exception had a class, or one that derives from it. The class can move to another namespace.</summary>
    public bool Is<TException>() where TException : Exception => ErrorTypes.Includes(Stored, typeof(TException));

    /// <summary>Returns whether the exception or one of its <see cref="InnerErrors"/> had a class, or one that derives from it.</summary>
    public bool Contains<TException>() where TException : Exception => Is<TException>() || InnerErrors.Any(inner => inner.Is<TException>());

    /// <summary>Returns the class and the message.</summary>
    public override string ToString() => Type.Length > 0 ? $"{Type}: {Message}" : Message;

    internal static Error Of(string message) => new() { Message = Shorten(message, MaxMessageLength) };

    /// <summary>Records the original exception, also if it has passed through a grain call or another operation.</summary>
    internal static Error Of(Exception error)
    {
        var recorded = WithoutInner(error);
        recorded.Detail = Shorten(error.ToString(), MaxDetailLength);
        foreach (var inner in InnerOf(error).Take(MaxInner - recorded.Inner.Count).Select(WithoutInner))
        {
            inner.Message = Shorten(inner.Message, MaxInnerMessageLength);
            inner.Detail = "";
            inner.Inner.Clear();
            recorded.Inner.Add(inner);
        }

        return recorded;
    }

    /// <summary>The error of another operation keeps the inner ones that were recorded with it.</summary>
    static Error WithoutInner(Exception error) => error switch
    {
        WorkflowOperationException failed => Of(failed.Message, failed.Error.Stored),
        RequestFailedException { Error: ErrorCode.Refused } => Of(error.Message, ErrorTypes.Of(typeof(GrainRefusedException))),
        RequestFailedException { InnerException: RemoteGrainException remote } => WithoutInner(remote),
        RemoteGrainException remote => Of(remote.Message, ErrorTypes.Of(remote.TypeName)),
        _ => Of(error.Message, ErrorTypes.Of(error.GetType())),
    };

    static IEnumerable<Exception> InnerOf(Exception error) => error switch
    {
        RequestFailedException { InnerException: RemoteGrainException remote } => InnerOf(remote),
        AggregateException several => several.InnerExceptions.SelectMany(inner => InnerOf(inner).Prepend(inner)),
        { InnerException: { } inner } => InnerOf(inner).Prepend(inner),
        _ => [],
    };

    static Error Of(string message, Error classes) => new(classes) { Message = Shorten(message, MaxMessageLength) };

    /// <summary>This also replaces unpaired surrogates, which the journal would reject.</summary>
    static string Shorten(string text, int length) =>
        text.Length <= length && !text.ContainsAnyInRange('\ud800', '\udfff') ? text : string.Concat(text.EnumerateRunes().Take(length));
}
