using ActorCluster.Web.Keys;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Web.Routing;

/// <summary>
/// Finds the part of the path base that is in a request's raw target. <c>UsePathBase</c> takes its segments from the target, whereas the forwarded
/// headers middleware adds segments that a proxy has removed. Comparing their text would be ambiguous, because a key can contain the same text.
/// </summary>
static class RawPathBase
{
    /// <summary>Returns the number of leading segments of the raw target that are not part of <see cref="HttpRequest.Path"/>.</summary>
    public static int CountSegments(HttpContext http)
    {
        var declared = http.Request.PathBase.Value.AsSpan().Count('/');
        if (declared == 0) return 0;
        var target = http.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget;
        // A reverse proxy sends no absolute URL, which the server normalizes by other rules.
        if (!target.StartsWith('/')) return declared;
        var remaining = http.Request.Path.Value?.Split('/', StringSplitOptions.RemoveEmptyEntries).Length ?? 0;
        return Math.Clamp(NormalizedDepth(KvPath.PathOf(target).ToString()) - remaining, 0, declared);
    }

    /// <summary>Counts the non-empty segments that remain after the server has removed dot segments (RFC 3986, section 5.2.4).</summary>
    static int NormalizedDepth(string rawPath)
    {
        var kept = new Stack<string>();
        foreach (var segment in rawPath.Split('/').Select(Uri.UnescapeDataString))
        {
            if (segment == "..") kept.TryPop(out _);
            else if (segment != ".") kept.Push(segment);
        }

        return kept.Count(segment => segment.Length > 0);
    }
}
