using ActorCluster.Protocol;

namespace ActorCluster.Workflows;

/// <summary>Creates the exceptions with which an instance rejects a request.</summary>
static class Rejections
{
    /// <summary>The request is malformed, or exceeds a limit.</summary>
    public static GrainRefusedException Invalid(string field, string problem) =>
        new($"invalid {field}: {problem}") { Cause = ErrorCode.InvalidArgument };

    /// <summary>The request does not fit the instance's state.</summary>
    public static GrainRefusedException Conflict(this WorkflowGrain grain, string problem) =>
        new(About(grain, problem)) { Cause = ErrorCode.Conflict };

    /// <summary>The instance, or the part of it that the request names, does not exist.</summary>
    public static GrainRefusedException NotFound(this WorkflowGrain grain, string problem = "has not started, or its retention has expired") =>
        new(About(grain, problem)) { Cause = ErrorCode.NotFound };

    /// <summary>Returns what a function reads from a request, and rejects the request if the function throws.</summary>
    public static T Valid<T>(string field, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (Exception e) when (!MemoryShortage.Caused(e))
        {
            throw Invalid(field, WorkflowError.Of(e.Message).Message);
        }
    }

    static string About(WorkflowGrain grain, string problem) => $"workflow {grain.Name}/{grain.Identity} {problem}";
}
