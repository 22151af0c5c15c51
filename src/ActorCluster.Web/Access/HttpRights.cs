using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using ActorCluster.Protocol.Access;
using ActorCluster.Web.Grains;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Routing;
using ActorCluster.Web.Workflows;

namespace ActorCluster.Web.Access;

/// <summary>Defines the rights that resources in the <see cref="RouteTable"/> require. Reads need a reader, and other methods a writer.</summary>
static class HttpRights
{
    /// <summary>The request needs no token.</summary>
    public const RequiredRight? Anonymous = null;

    public static readonly RequiredRight AnyToken = _ => AccessRight.Look;

    public static readonly RequiredRight Operator = _ => AccessRight.Operate;

    /// <summary>Reads require a token without limits, and other methods require an operator.</summary>
    public static AccessRight Unrestricted(RoutedRequest request) =>
        IsRead(request.Http.Request.Method) ? new(AccessRole.Reader, AccessScope.Everything) : AccessRight.Operate;

    public static AccessRight KeyPrefix(RoutedRequest request) => Of(request, AccessScope.Keys, request.Http.Request.Query["prefix"].ToString());

    /// <summary>An invalid key is authorized as the empty key, and the handler then rejects it.</summary>
    public static AccessRight Key(RoutedRequest request)
    {
        if (request.Argument.IsEmpty) return KeyPrefix(request);
        return Of(request, AccessScope.Keys, HasLimits(request) && KvPath.TryDecode(request.Argument, out var key) is null ? key : "");
    }

    public static AccessRight Lease(RoutedRequest request) => Of(request, AccessScope.Keys, LeaseIds.PrefixOf(LeasesHandler.IdOf(request.Argument)));

    public static AccessRight Table(RoutedRequest request) =>
        Of(request, AccessScope.Tables, HasLimits(request) ? Uri.UnescapeDataString(request.Argument) : "");

    /// <summary>A reader is sufficient here, because only the grain's kind knows which of its methods are read-only.</summary>
    public static AccessRight Grain(RoutedRequest request) =>
        GrainsHandler.KindIn(request.Path) is { Length: > 0 } kind ? new(AccessRole.Reader, AccessScope.Kinds, kind) : AccessRight.Look;

    public static AccessRight GrainState(RoutedRequest request) => Of(request, AccessScope.Kinds, request.Http.Request.Query["kind"].ToString());

    public static AccessRight Workflow(RoutedRequest request) =>
        Of(request, AccessScope.Kinds, WorkflowKinds.KindOf(Uri.UnescapeDataString(request.Argument)));

    /// <summary>A query changes nothing, although it is a POST.</summary>
    public static AccessRight WorkflowQuery(RoutedRequest request) =>
        new(AccessRole.Reader, AccessScope.Kinds, WorkflowKinds.KindOf(Uri.UnescapeDataString(request.Argument)));

    /// <summary>Returns whether a request that has been authorized, over HTTP or gRPC, has a token with the reader role.</summary>
    public static bool IsOfReader(HttpContext http) => http.Features.Get<Caller>() is { Role: AccessRole.Reader };

    public static bool IsRead(string method) => HttpMethods.IsGet(method) || HttpMethods.IsHead(method) || HttpMethods.IsOptions(method);

    /// <summary>Names matter only to a token with limits, so they are not decoded for other tokens.</summary>
    static bool HasLimits(RoutedRequest request) => request.Caller?.Limits is not null;

    static AccessRight Of(RoutedRequest request, AccessScope scope, string name) =>
        new(IsRead(request.Http.Request.Method) ? AccessRole.Reader : AccessRole.Writer, scope, name);
}
