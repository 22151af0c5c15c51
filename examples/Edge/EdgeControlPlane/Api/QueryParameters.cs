using System.Reflection;
using Microsoft.AspNetCore.Mvc;

namespace EdgeControlPlane;

/// <summary>Rejects query parameters that an endpoint does not read. Otherwise <c>rollback?verison=3</c> would deploy another version.</summary>
public static class QueryParameters
{
    public static void UseKnownQueryParameters(this WebApplication app) => app.Use((http, next) =>
    {
        var request = http.Request;
        if (request.QueryString.HasValue && request.Path.StartsWithSegments("/api")
            && http.GetEndpoint()?.Metadata.GetMetadata<MethodInfo>() is { } handler)
        {
            var known = handler.GetParameters()
                .Where(parameter => parameter.ParameterType == typeof(string) || Nullable.GetUnderlyingType(parameter.ParameterType) is not null)
                .Select(parameter => parameter.GetCustomAttribute<FromQueryAttribute>()?.Name ?? parameter.Name!)
                .Except(request.RouteValues.Keys)
                .ToArray();
            var expected = known.Length == 0 ? "it has none" : $"it has {string.Join(", ", known)}";
            var problems = new Problems();
            foreach (var name in request.Query.Keys.Except(known, StringComparer.OrdinalIgnoreCase))
                problems.If(true, name, $"is not a query parameter of this endpoint; {expected}");
            problems.Throw();
        }

        return next(http);
    });
}
