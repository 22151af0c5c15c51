using ActorCluster.Hosting;
using ActorCluster.Web;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;

namespace ActorCluster;

/// <summary>Lets an application attach endpoint conventions, such as an authorization policy, to individual routes of the HTTP API.</summary>
public sealed class ActorClusterRoutes
{
    readonly IEndpointRouteBuilder _group;
    readonly NodeApi _api;

    /// <summary>The routes with a dedicated endpoint, by name. All other routes share the endpoints of <see cref="HttpApi.Paths"/>.</summary>
    readonly Dictionary<string, IEndpointConventionBuilder> _dedicated = new(StringComparer.Ordinal);

    internal ActorClusterRoutes(IEndpointRouteBuilder group, NodeApi api)
    {
        (_group, _api) = (group, api);
        foreach (var path in HttpApi.Paths) Map(path, name: null);
    }

    /// <summary>Returns the endpoint of one route. Its conventions apply in addition to those of the whole API.</summary>
    /// <param name="name">The case-sensitive name of the route, which is its OpenAPI operation ID, such as <c>DeleteTable</c>.</param>
    /// <returns>A builder for conventions such as <c>RequireAuthorization("admin")</c>. Those of a GET route also apply to HEAD.</returns>
    /// <exception cref="ArgumentException">No route has this name. The message lists the valid names.</exception>
    public IEndpointConventionBuilder Route(string name)
    {
        if (_dedicated.TryGetValue(name, out var endpoint)) return endpoint;
        var resource = RouteTable.Routes.FirstOrDefault(entry => entry.Route.Name == name).Resource;
        if (resource is null)
        {
            var names = string.Join(", ", RouteTable.Routes.Select(entry => entry.Route.Name).Order(StringComparer.Ordinal));
            throw new ArgumentException($"'{name}' is not a valid route name; expected one of {names}.", nameof(name));
        }

        var path = HttpApi.Paths.Single(candidate => candidate.Split('/')[1] == resource.Template.Split('/')[1]);
        return _dedicated[name] = Map(path, name);
    }

    IEndpointConventionBuilder Map(string path, string? name)
    {
        var selector = new Selector(this, name);
        var pattern = RoutePatternFactory.Parse(path, defaults: null, new RouteValueDictionary { [nameof(ActorClusterRoutes)] = selector });
        var endpoint = _group.Map(pattern, selector.HandleAsync);
        endpoint.Add(built => selector.GroupSegments = ((RouteEndpointBuilder)built).RoutePattern.PathSegments.Count - pattern.PathSegments.Count);
        // An application that describes its own API uses the same paths, and takes precedence.
        return HttpApi.IsDescription(path) ? endpoint.WithOrder(1) : endpoint;
    }

    /// <summary>
    /// Restricts an endpoint to the requests that the route table assigns to it. ASP.NET Core matches the decoded, normalized path and the table
    /// matches the raw path, so a route template could select one endpoint's policy for a request that then runs another route's handler.
    /// </summary>
    /// <param name="routes">The mapping that the endpoint belongs to.</param>
    /// <param name="name">The route of a dedicated endpoint, or null for a shared endpoint.</param>
    sealed class Selector(ActorClusterRoutes routes, string? name) : IRouteConstraint
    {
        /// <summary>Gets or sets the number of path segments in the application's route groups.</summary>
        public int GroupSegments { get; set; }

        public bool Match(HttpContext? httpContext, IRouter? route, string routeKey, RouteValueDictionary values, RouteDirection routeDirection) =>
            routeDirection == RouteDirection.UrlGeneration || Accepts(httpContext!);

        /// <summary>Checks the request again, because middleware can change its method or path base after the endpoint was selected.</summary>
        public Task HandleAsync(HttpContext http)
        {
            if (Accepts(http)) return routes._api.Value.AnswerAsync(http, PrefixSegments(http));
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        bool Accepts(HttpContext http)
        {
            if (routes._dedicated.Count == 0) return true;
            var matched = RouteTable.Match(http, PrefixSegments(http)).Route?.Name;
            return name is null ? matched is null || !routes._dedicated.ContainsKey(matched) : matched == name;
        }

        int PrefixSegments(HttpContext http) => RawPathBase.CountSegments(http) + GroupSegments;
    }
}
