using ActorCluster.Links.Access;
using ActorCluster.Links.Http;
using ActorCluster.Protocol;
using ActorCluster.Web.Dashboard;
using ActorCluster.Web.Keys;
using ActorCluster.Web.Routing;

namespace ActorCluster.Web.Access;

/// <summary>
/// Authenticates and authorizes HTTP requests when tokens are required. Programs send the token in a header. Browsers send it in an HttpOnly cookie,
/// which is accepted for a state-changing request only if the request comes from the same origin.
/// </summary>
sealed class HttpGate(AccessGuard guard, OriginPolicy origins)
{
    /// <summary>Gets whether callers without a token may be served, so that web pages must be kept out.</summary>
    public bool IsInsecure => guard.IsInsecure;

    /// <summary>Fetches from the token's issuer what <see cref="Authorize"/> needs, because that method never waits.</summary>
    public ValueTask PrepareAsync(HttpContext http) => guard.HasIssuer ? guard.PrepareAsync(CredentialOf(http)) : ValueTask.CompletedTask;

    /// <summary>Returns why a request that needs a token is rejected, or null if its caller has the required right.</summary>
    public Failure? Authorize(RoutedRequest request, out Caller? caller)
    {
        var admission = Authenticate(request.Http);
        caller = admission.Caller;
        request.Http.Features.Set(caller);
        return admission.Failure ?? caller!.Refusal(request.Resource.Right!(request with { Caller = caller }));
    }

    /// <summary>Returns whether the response streams until the client disconnects. Such a response must end with the caller's token.</summary>
    public static bool IsStream(RoutedRequest request) => request.Path is DashboardHandler.StreamPath || KeysHandler.IsWatch(request.Http);

    /// <summary>Returns whether a request that needs no token may see what other requests need one for.</summary>
    public bool IsAuthenticated(HttpContext http) => guard.IsOpen || Authenticate(http).Failure is null;

    Admission Authenticate(HttpContext http)
    {
        var request = http.Request;
        var credential = CredentialOf(http);
        var usesCookie = request.Headers.Authorization.Count == 0 && !credential.IsNone;
        return !usesCookie || HttpRights.IsRead(request.Method) || IsOwnPage(request, origins)
            ? guard.Enter(credential, http.Connection)
            : new(null, ForeignPage(origins));
    }

    static Credential CredentialOf(HttpContext http)
    {
        var headers = http.Request.Headers;
        if (headers.Authorization.Count > 0) return Credential.OfHeader(headers.Authorization);
        return headers.Cookie.Count == 0 ? default : Credential.Of(SessionCookie.Read(http));
    }

    /// <summary>
    /// Returns whether a request may write with the browser's cookies. Behind a plain HTTP proxy that rewrites Host, only the dashboard's own header
    /// shows this: a page of another origin can send a custom header only after a CORS preflight, which the node never grants.
    /// </summary>
    public static bool IsOwnPage(HttpRequest request, OriginPolicy origins) =>
        origins.IsTrustedPage(request) || (!request.Headers.ContainsKey("Sec-Fetch-Site") && PublicAddress.DashboardUrl(request) is not null);

    public static Failure ForeignPage(OriginPolicy origins) => Failures.NotExecuted(
        ErrorCode.Refused, $"Only the node's own pages can use its sign-in. To trust another origin, add it to the setting {origins.Setting}.");
}
