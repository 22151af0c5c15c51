using System.Security.Claims;
using ActorCluster.Calls;
using ActorCluster.Protocol;

namespace EdgeControlPlane;

/// <summary>
/// Takes each signature of a change once, whichever node of the control plane it comes to: whoever has recorded a request cannot send it again. The
/// cluster's key space remembers them for as long as they are good, and the limit of requests of their API key bounds how many there are.
/// </summary>
public sealed class Signatures(ClusterNode node)
{
    /// <summary>Clocks may differ so much. A signature that is older was recorded.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromMinutes(5);

    const string Claim = "signature";

    /// <summary>By the signature alone: the time before it can be written in many ways.</summary>
    public static Claim ClaimOf(string signed) => new(Claim, signed.Split(':')[^1]);

    /// <exception cref="UnauthenticatedException">The signature was used.</exception>
    public Task TakeOnceAsync(HttpContext http, RequestDelegate next) =>
        http.User.FindFirst(Claim) is { } signature && !HttpMethods.IsGet(http.Request.Method) ? TakeAsync(signature.Value, http, next) : next(http);

    async Task TakeAsync(string signature, HttpContext http, RequestDelegate next)
    {
        // One whose clock is ahead is good for twice as long.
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
