using System.Security.Claims;
using ActorCluster.Calls;
using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>
/// Prevents replay attacks by accepting the signature of a write request only once across all control plane nodes. The cluster's keyspace remembers
/// each signature for as long as it is valid, and the API key's rate limit bounds their number.
/// </summary>
public sealed class Signatures(ClusterNode node)
{
    /// <summary>The allowed clock skew. An older signature is treated as a replay.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    const string Claim = "signature";

    /// <summary>Returns a claim that holds only the signature, because the timestamp before it can be written in several ways.</summary>
    public static Claim ClaimOf(string signed) => new(Claim, signed.Split(':')[^1]);

    /// <exception cref="UnauthenticatedException">The signature has already been used.</exception>
    public Task TakeOnceAsync(HttpContext http, RequestDelegate next) =>
        http.User.FindFirst(Claim) is { } signature && !HttpMethods.IsGet(http.Request.Method) ? TakeAsync(signature.Value, http, next) : next(http);

    async Task TakeAsync(string signature, HttpContext http, RequestDelegate next)
    {
        // A signature from a client whose clock is ahead stays valid for up to twice MaxAge.
        var used = new KeyWrite($"edge/signatures/{signature}", default) { If = KeyCondition.Absent, Ttl = 2 * MaxAge };
        try
        {
            await node.Kv.WriteAsync(used, http.RequestAborted);
        }
        catch (RequestFailedException e) when (e.Error == ErrorCode.PreconditionFailed)
        {
            throw new UnauthenticatedException();
        }

        await next(http);
    }
}
