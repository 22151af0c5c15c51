using System.Text.Json;
using ActorCluster.Testing.Pages;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the index of HTTP routes from the OpenAPI document that every node serves.</summary>
static class HttpPage
{
    public static async Task<string> WriteAsync()
    {
        using var document = JsonDocument.Parse(await OpenApiFile.WriteAsync());
        var routes = from path in document.RootElement.GetProperty("paths").EnumerateObject()
                     from method in path.Value.EnumerateObject()
                     select new Route(method.Name.ToUpperInvariant(), path.Name, method.Value);
        return "[HTTP API](http-api.md) explains how to use these routes. "
            + "The [OpenAPI document](../../src/ActorCluster.Web/Description/openapi.json) "
            + "describes every parameter, header and response, and a node shows it at `/docs`.\n"
            + string.Concat(routes.GroupBy(route => route.Tag).Select(group =>
                $"\n## {group.Key}\n\n" + Markdown.Table(["request", "description", "query"], group.Select(Row))));
    }

    static string[] Row(Route route) =>
        [Markdown.Code($"{route.Method} {route.Path}"), route.Summary, string.Join(", ", route.QueryParameters.Select(Markdown.Code))];

    sealed record Route(string Method, string Path, JsonElement Operation)
    {
        public string Tag { get; } = Operation.GetProperty("tags")[0].GetString()!;

        public string Summary { get; } = Operation.GetProperty("summary").GetString()!;

        public IReadOnlyList<string> QueryParameters { get; } = Operation.TryGetProperty("parameters", out var all)
            ? [.. all.EnumerateArray().Where(p => p.GetProperty("in").GetString() == "query").Select(p => p.GetProperty("name").GetString()!)]
            : [];
    }
}
