using ActorCluster.Links.Access;
using ActorCluster.Protocol;
using Grpc.Core;

namespace ActorCluster.Web;

/// <summary>Reads the idempotency key of a request and binds it to the request's caller.</summary>
static class IdempotencyKey
{
    const string Header = "Idempotency-Key";

    /// <summary>Returns the key of an HTTP request without the quotes that the header's draft standard asks for, or an empty string.</summary>
    public static string Of(HttpContext http) => Bind(http, TextOf(http));

    /// <summary>Returns the key of an HTTP request before it is bound to the caller, or an empty string.</summary>
    public static string TextOf(HttpContext http) => http.Request.Headers[Header].ToString().Trim('"');

    /// <summary>Returns the key of a gRPC request, or an empty string.</summary>
    public static string Of(ServerCallContext context, string key) => Bind(context.GetHttpContext(), key);

    static string Bind(HttpContext http, string key) =>
        key.Length == 0 ? "" : BoundKey.Of(key, http.Features.Get<Caller>()?.Principal ?? Principals.None);
}
