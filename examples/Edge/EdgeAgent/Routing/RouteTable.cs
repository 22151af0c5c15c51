namespace EdgeAgent.Routing;

/// <summary>Matches a request to the highest-priority route with the request's host, path and method.</summary>
public sealed class RouteTable(IEnumerable<Route> routes)
{
    readonly (Route Route, RoutePattern Path)[] _routes = [.. routes.OrderByDescending(r => r.Priority).Select(r => (r, new RoutePattern(r.Path)))];

    public RouteMatch Match(string host, string path, string method)
    {
        SortedSet<string>? allowed = null;
        foreach (var (route, pattern) in _routes)
        {
            if (!IsHost(route.Host, host) || pattern.Match(path) is not { } parameters) continue;
            if (IsMethod(route.Methods, method)) return new RouteMatch(route, parameters, []);
            (allowed ??= new(StringComparer.OrdinalIgnoreCase)).UnionWith(route.Methods);
        }

        return new RouteMatch(null, null, allowed is null ? [] : [.. allowed]);
    }

    static bool IsHost(string wanted, string given) => wanted == "*" || wanted.Equals(given, StringComparison.OrdinalIgnoreCase);

    /// <summary>Checks the method. A GET route also matches HEAD (RFC 9110, 9.3.2); the server omits the body.</summary>
    static bool IsMethod(IReadOnlyList<string> wanted, string given) =>
        wanted.Count == 0
        || wanted.Contains(given, StringComparer.OrdinalIgnoreCase)
        || (HttpMethods.IsHead(given) && wanted.Contains(HttpMethods.Get, StringComparer.OrdinalIgnoreCase));
}

/// <param name="Route">The matching route, or null if there is none.</param>
/// <param name="Parameters">The path parameters by name.</param>
/// <param name="Allowed">If no route matches the request's method, the methods that do have a route.</param>
public readonly record struct RouteMatch(Route? Route, IReadOnlyDictionary<string, string>? Parameters, IReadOnlyList<string> Allowed);
