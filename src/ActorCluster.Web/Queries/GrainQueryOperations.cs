using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Access;
using ActorCluster.Web.Admin;

namespace ActorCluster.Web.Queries;

/// <summary>What the queries of the HTTP API and the gRPC API share.</summary>
static class GrainQueryOperations
{
    public static AccessRight RightOf(string kind, bool scans) => new(scans ? AccessRole.Operator : AccessRole.Reader, AccessScope.Kinds, kind);

    public static async Task<(T? Result, Failure? Failure)> RunAsync<T>(
        IAdminQueries node, HttpContext http, string kind, Func<GrainQuery, Task<T>> run) where T : class
    {
        if (node.ListGrains(kind) is not { } grains) return (null, Failures.NotExecuted(ErrorCode.NotAMember, "this node is starting"));
        try
        {
            return (await run(HttpRights.IsOfReader(http) ? grains.ForReader() : grains), null);
        }
        catch (FormatException e)
        {
            return (null, Failures.NotExecuted(ErrorCode.InvalidArgument, e.Message));
        }
        catch (Exception e) when (RequestFailedException.Find(e) is { } failed)
        {
            return (null, Failures.NotExecuted(failed.Error, failed.Message));
        }
    }
}
