namespace ActorCluster.Web.Routing;

/// <summary>
/// A path pattern with one route for each method. The right belongs to the resource, because OPTIONS and unsupported methods are authorized too.
/// A resource without routes catches the unknown paths of its group.
/// </summary>
/// <param name="group">The group that the resource belongs to.</param>
/// <param name="right">The right that a request requires, or null if it needs no token.</param>
/// <param name="patterns">The documented <see cref="PathPattern"/>, followed by other accepted spellings.</param>
sealed class HttpResource(RouteGroup group, RequiredRight? right, params string[] patterns)
{
    readonly PathPattern[] _patterns = Array.ConvertAll(patterns, pattern => new PathPattern(pattern));
    readonly List<HttpRoute> _routes = [];

    public RouteGroup Group => group;

    public RequiredRight? Right => right;

    /// <summary>Gets the path as OpenAPI and error messages show it.</summary>
    public string Template { get; } = patterns[0].Replace("*", "", StringComparison.Ordinal);

    public IReadOnlyList<HttpRoute> Routes => _routes;

    /// <summary>Gets the value of the Allow header.</summary>
    public string Allow =>
        string.Concat(_routes.Select(route => group.ServesHead && HttpMethods.IsGet(route.Method) ? "GET, HEAD, " : route.Method + ", ")) + "OPTIONS";

    public HttpResource Get(string name, RouteHandler handler, RouteDescription? description) => Add(new("GET", name, handler, description));

    public HttpResource Put(string name, RouteHandler handler, RouteDescription? description) => Add(new("PUT", name, handler, description));

    public HttpResource Post(string name, RouteHandler handler, RouteDescription? description) => Add(new("POST", name, handler, description));

    public HttpResource Patch(string name, RouteHandler handler, RouteDescription? description) => Add(new("PATCH", name, handler, description));

    public HttpResource Delete(string name, RouteHandler handler, RouteDescription? description, bool isAnonymous = false) =>
        Add(new("DELETE", name, handler, description, isAnonymous));

    /// <inheritdoc cref="PathPattern.Matches"/>
    public bool Matches(ReadOnlySpan<char> path, out ReadOnlySpan<char> argument)
    {
        foreach (var pattern in _patterns)
        {
            if (pattern.Matches(path, out argument)) return true;
        }

        argument = [];
        return false;
    }

    /// <summary>Returns the route that serves a method, or null.</summary>
    public HttpRoute? RouteFor(string method)
    {
        if (group.ServesHead && method == HttpMethods.Head) method = HttpMethods.Get;
        foreach (var route in _routes)
        {
            if (method == route.Method) return route;
        }

        return null;
    }

    HttpResource Add(HttpRoute route)
    {
        _routes.Add(route);
        return this;
    }
}
