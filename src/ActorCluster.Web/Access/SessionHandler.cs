using System.Text.Json;
using ActorCluster.Links.Access;
using ActorCluster.Protocol;

namespace ActorCluster.Web.Access;

/// <summary>Serves /v1/session, where a page signs in with a token and signs out. The browser stores the token in an HttpOnly cookie.</summary>
/// <param name="isAsked">Whether this node requires tokens.</param>
sealed class SessionHandler(bool isAsked)
{
    public const string Path = "/v1/session";

    /// <summary>Describes the caller, which is null on a node that requires no tokens.</summary>
    public ValueTask GetAsync(HttpContext http, Caller? caller) => JsonResponse.WriteAsync(
        http,
        StatusCodes.Status200OK,
        caller is { IsAnonymous: true } ? (isAsked: false, caller: null) : (isAsked, caller),
        static (json, state) => Write(json, state.isAsked, state.caller));

    public ValueTask SignInAsync(HttpContext http, Caller? caller)
    {
        if (!isAsked) return RejectAsync(http, "sign-in is not required, because this node requires no tokens");
        if (Credential.TokenIn(http.Request.Headers.Authorization.ToString()) is not { } token)
            return RejectAsync(http, "to sign in, send the token in a header: Authorization: Bearer …");
        SessionCookie.Write(http, token, PublicAddress.IsHttps(http.Request));
        return GetAsync(http, caller);
    }

    public static ValueTask SignOutAsync(HttpContext http)
    {
        SessionCookie.Delete(http);
        http.Response.StatusCode = StatusCodes.Status204NoContent;
        return ValueTask.CompletedTask;
    }

    static ValueTask RejectAsync(HttpContext http, string message) =>
        JsonResponse.WriteAsync(http, Failures.NotExecuted(ErrorCode.InvalidArgument, message));

    static void Write(Utf8JsonWriter json, bool isAsked, Caller? caller)
    {
        json.WriteStartObject();
        json.WriteBoolean("tokens"u8, isAsked);
        if (caller is not null)
        {
            json.WriteString("name"u8, caller.Name);
            json.WriteString("role"u8, caller.Role.ToString());
            if (caller.Limits is { } limits) AccessJson.WriteLimits(json, limits);
        }

        json.WriteEndObject();
    }
}
