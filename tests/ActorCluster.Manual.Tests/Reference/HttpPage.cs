using System.Text.Json;

namespace ActorCluster.Manual.Tests.Reference;

/// <summary>Generates the page of HTTP routes from the OpenAPI document that every node serves.</summary>
static class HttpPage
{
    /// <summary>A parameter that at least this many routes accept is described only once.</summary>
    const int Often = 3;

    public static async Task<string> WriteAsync()
    {
        using var document = JsonDocument.Parse(await OpenApiFile.WriteAsync());
        var routes = (from path in document.RootElement.GetProperty("paths").EnumerateObject()
                      from method in path.Value.EnumerateObject()
                      select new Route(method.Name.ToUpperInvariant(), path.Name, method.Value)).ToList();
        var common = routes.SelectMany(route => route.Parameters).GroupBy(parameter => parameter).Where(same => same.Count() >= Often)
            .Select(same => same.Key).ToList();
        return "Every node serves these routes at its HTTP address. You can try them at `/docs`, and `/openapi/v1.json` is the OpenAPI document, "
            + "with all responses. "
            + "For their behavior, see [HTTP API](http-api.md).\n"
            + string.Concat(routes.GroupBy(route => route.Tag).Select(group =>
                $"\n## {group.Key}\n\n" + Markdown.Table(["request", "description", "parameters"], group.Select(route => Row(route, common)))))
            + "\n## Common parameters\n\n"
            + Markdown.Table(["parameter", "meaning"], common.Select(parameter => new[] { Markdown.Code(parameter.Name), parameter.Meaning }));
    }

    static string[] Row(Route route, IReadOnlyList<Parameter> common) =>
        [
            Markdown.Code($"{route.Method} {route.Path}"), route.Meaning, string.Join(
                " ",
                route.Parameters.Select(parameter =>
                    parameter.Meaning.Length == 0 || common.Contains(parameter)
                        ? Markdown.Code(parameter.Name)
                        : $"`{parameter.Name}`: {parameter.Meaning}")),
        ];

    sealed record Parameter(string Name, string Meaning);

    sealed record Route(string Method, string Path, JsonElement Operation)
    {
        public string Tag { get; } = Operation.GetProperty("tags")[0].GetString()!;

        public string Meaning { get; } = string.Join(". ", new[] { TextOf(Operation, "summary"), TextOf(Operation, "description") }.OfType<string>());

        public IReadOnlyList<Parameter> Parameters { get; } = Operation.TryGetProperty("parameters", out var all)
            ? [.. all.EnumerateArray().Where(p => p.GetProperty("in").GetString() != "path").Select(
                p => new Parameter(TextOf(p, "name")!, TextOf(p, "description") ?? ""))]
            : [];

        static string? TextOf(JsonElement of, string name) => of.TryGetProperty(name, out var value) ? value.GetString() : null;
    }
}
