using ActorCluster.Hosting;
using ActorCluster.Web;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.AspNetCore.Routing.Patterns;
using Microsoft.Extensions.DependencyInjection;

namespace ActorCluster;

/// <summary>Lets an application attach endpoint conventions, such as an authorization policy, to individual routes of the HTTP API.</summary>
public sealed class ActorClusterRoutes
{
    readonly IEndpointRouteBuilder _group;
    readonly NodeApi _api;
    readonly OperatorPolicy _operators;

    /// <summary>The routes with a dedicated endpoint, by name. All other routes share the endpoints of <see cref="HttpApi.Paths"/>.</summary>
    readonly Dictionary<string, IEndpointConventionBuilder> _dedicated = new(StringComparer.Ordinal);

    internal ActorClusterRoutes(IEndpointRouteBuilder group, NodeApi api, OperatorPolicy operators)
    {
        (_group, _api, _operators) = (group, api, operators);
        foreach (var path in HttpApi.Paths) Map(path, name: null, probe: null);
    }

    /// <summary>Returns the endpoint of one route. Its conventions apply in addition to those of the whole API.</summary>
    /// <param name="name">The case-sensitive name of the route, which is its OpenAPI operation ID, such as <c>DeleteTable</c>.</param>
    /// <returns>A builder for conventions such as <c>RequireAuthorization("admin")</c>. Those of a GET route also apply to HEAD.</returns>
    /// <exception cref="ArgumentException">No route has this name. The message lists the valid names.</exception>
    public IEndpointConventionBuilder Route(string name) => _dedicated.GetValueOrDefault(name) ?? Dedicate(name, probe: null);

    /// <summary>Exempts the probes from the policy of the whole API, except for those that have conventions of their own.</summary>
    internal void OpenProbes()
    {
        foreach (var probe in AnonymousProbes.All.Where(probe => !_dedicated.ContainsKey(probe.Route))) Dedicate(probe.Route, probe).AllowAnonymous();
    }

    IEndpointConventionBuilder Dedicate(string name, AnonymousProbes.Probe? probe)
    {
        var resource = RouteTable.Routes.FirstOrDefault(entry => entry.Route.Name == name).Resource;
        if (resource is null)
        {
            var names = string.Join(", ", RouteTable.Routes.Select(entry => entry.Route.Name).Order(StringComparer.Ordinal));
            throw new ArgumentException($"'{name}' is not a valid route name; expected one of {names}.", nameof(name));
        }

        var path = HttpApi.Paths.Single(candidate => candidate.Split('/')[1] == resource.Template.Split('/')[1]);
        return _dedicated[name] = OperatorPolicy.OfRoute(Map(path, name, probe));
    }

    IEndpointConventionBuilder Map(string path, string? name, AnonymousProbes.Probe? probe)
    {
        var selector = new Selector(this, name, probe);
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
    /// <param name="probe">The probe, if the endpoint has been opened for one.</param>
    sealed class Selector(ActorClusterRoutes routes, string? name, AnonymousProbes.Probe? probe) : IRouteConstraint
    {
        /// <summary>Gets or sets the number of path segments in the application's route groups.</summary>
        public int GroupSegments { get; set; }

        public bool Match(HttpContext? httpContext, IRouter? route, string routeKey, RouteValueDictionary values, RouteDirection routeDirection) =>
            routeDirection == RouteDirection.UrlGeneration || Accepts(httpContext!);

        /// <summary>Checks the request again, because middleware can change its method or path base after the endpoint was selected.</summary>
        public Task HandleAsync(HttpContext http)
        {
            if (Accepts(http)) return probe is null ? AnswerAsync(http) : AnswerProbeAsync(http, probe);
            http.Response.StatusCode = StatusCodes.Status404NotFound;
            return Task.CompletedTask;
        }

        async Task AnswerAsync(HttpContext http)
        {
            if (await routes._operators.AdmitsAsync(http).ConfigureAwait(false)) await ServeAsync(http).ConfigureAwait(false);
            else if (AnonymousProbes.Find(RouteTable.Match(http, PrefixSegments(http)).Route?.Name) is { } health)
                await WriteStatusAsync(http, health).ConfigureAwait(false);
            else await routes._operators.RefuseAsync(http).ConfigureAwait(false);
        }

        async Task AnswerProbeAsync(HttpContext http, AnonymousProbes.Probe opened)
        {
            var seesReport = await routes._operators.AdmitsAsync(http, isOpenedProbe: true).ConfigureAwait(false)
                && await AnonymousProbes.IsAuthorizedAsync(http).ConfigureAwait(false);
            await (seesReport ? ServeAsync(http) : WriteStatusAsync(http, opened)).ConfigureAwait(false);
        }

        Task ServeAsync(HttpContext http) => routes._api.Value.AnswerAsync(http, PrefixSegments(http));

        static Task WriteStatusAsync(HttpContext http, AnonymousProbes.Probe health) =>
            http.RequestServices.GetRequiredService<AnonymousProbes>().WriteAsync(http, health);

        bool Accepts(HttpContext http)
        {
            var matched = RouteTable.Match(http, PrefixSegments(http)).Route?.Name;
            return name is null ? matched is null || !routes._dedicated.ContainsKey(matched) : matched == name;
        }

        int PrefixSegments(HttpContext http) => RawPathBase.CountSegments(http) + GroupSegments;
    }
}
