using System.Text;
using ActorCluster.Protocol;

namespace ActorCluster.Calls;

/// <summary>Describes an exception of application code for callers in other processes, within a fixed size.</summary>
static class ExceptionDetails
{
    /// <summary>The most exceptions that one description holds, inner ones included.</summary>
    const int MaxExceptions = 8;

    const int MaxFailureBytes = 8 * 1024;
    const int MaxTypeBytes = 512;
    const int MaxMessageBytes = 1024;
    const int MaxStackTraceBytes = 4 * 1024;

    /// <summary>Attaches the exception that caused a failure, and truncates the failure's text, which quotes the exception's.</summary>
    public static Failure CausedBy(this Failure failure, Exception error)
    {
        var remaining = MaxExceptions;
        failure.Message = Truncate(failure.Message, MaxFailureBytes);
        failure.Exception = Describe(error, ref remaining);
        failure.Exception.Fields = ApplicationExceptions.WriteFields(error);
        for (var cause = error; cause is not null; cause = cause.InnerException) failure.AwaitsDeployment |= cause is NotDeployedException;
        return failure;
    }

    /// <summary>Describes an exception for operators. It does not throw, even if the exception's own properties do.</summary>
    public static ExceptionDetail Of(Exception error)
    {
        var remaining = MaxExceptions;
        try
        {
            return Describe(error, ref remaining);
        }
        catch (Exception e)
        {
            return new ExceptionDetail { Type = error.GetType().ToString(), Message = $"Reading this exception threw {e.GetType()}." };
        }
    }

    static ExceptionDetail Describe(Exception error, ref int remaining)
    {
        remaining--;
        var detail = new ExceptionDetail
        {
            Type = Truncate(error is RemoteGrainException remote ? remote.TypeName : error.GetType().ToString(), MaxTypeBytes),
            Message = Truncate(error.Message, MaxMessageBytes),
            StackTrace = Truncate(error.StackTrace, MaxStackTraceBytes),
        };
        foreach (var cause in CausesOf(error))
        {
            if (remaining == 0) break;
            detail.Inner.Add(Describe(cause, ref remaining));
        }

        return detail;
    }

    static IEnumerable<Exception> CausesOf(Exception error) => error switch
    {
        AggregateException all => all.InnerExceptions,
        RemoteGrainException remote => remote.InnerExceptions,
        { InnerException: { } one } => [one],
        _ => [],
    };

    static string Truncate(string? text, int maxBytes)
    {
        if (text is null || Encoding.UTF8.GetByteCount(text) <= maxBytes) return text ?? "";
        System.Text.Unicode.Utf8.FromUtf16(text, new byte[maxBytes], out var length, out _);
        return string.Concat(text.AsSpan(0, length), "…");
    }
}
