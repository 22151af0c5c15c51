using System.IO.Compression;
using System.Text.Json;
using ActorCluster.Web.Access;

namespace ActorCluster.Web.Description;

/// <summary>
/// Serves the OpenAPI document of the HTTP API and a Swagger UI page from embedded files, so that the package imposes no OpenAPI library on
/// applications. <c>REWRITE=1 dotnet test tests/ActorCluster.Repository.Tests</c> generates <c>openapi.json</c> from the route table.
/// </summary>
static class ApiDescription
{
    public const string DocumentPath = "/openapi/v1.json";
    public const string PagePath = "/docs";

    /// <summary>A placeholder in the document for the address that the caller used.</summary>
    public const string ServerPlaceholder = "http://here.invalid";

    /// <summary>A placeholder in the document for the node's version.</summary>
    public const string VersionPlaceholder = "0.0.0-version";

    const string Relative = "relative";

    /// <summary>The content security policy, which blocks all access to other origins.</summary>
    const string PagePolicy = "default-src 'self'; img-src 'self' data:; style-src 'self' 'unsafe-inline'; frame-ancestors 'none'";

    static readonly Lazy<string> Document = new(ReadDocument);

    public static bool Serves(ReadOnlySpan<char> path) =>
        path is DocumentPath
            || (path.StartsWith(PagePath, StringComparison.Ordinal) && (path.Length == PagePath.Length || path[PagePath.Length] == '/'));

    public static Task WriteDocumentAsync(HttpContext http)
    {
        // The page requests a relative server URL, which is right behind any proxy. Code generators need an absolute one.
        var here = JsonEncodedText.Encode(http.Request.Query.ContainsKey(Relative)
            ? ".."
            : PublicAddress.BaseUrl(http.Request) + new PathString(http.Request.Path.Value![..^DocumentPath.Length]).ToUriComponent());
        http.Response.ContentType = "application/json";
        return http.Response.WriteAsync(Document.Value.Replace(ServerPlaceholder, here.Value, StringComparison.Ordinal));
    }

    /// <summary>Serves a file of the page. The path excludes the application's prefix.</summary>
    public static Task WritePageAsync(HttpContext http, ReadOnlySpan<char> path)
    {
        http.Response.Headers.ContentSecurityPolicy = PagePolicy;
        return path[PagePath.Length..] switch
        {
            "" => RedirectAsync(http, "docs/index.html"),
            "/" => RedirectAsync(http, "index.html"),
            "/index.html" => WriteFileAsync(http, "index.html", "text/html"),
            "/index.js" => WriteFileAsync(http, "index.js", "text/javascript"),
            "/swagger-ui-bundle.js" => WriteFileAsync(http, "swagger-ui-bundle.js", "text/javascript"),
            "/swagger-ui.css" => WriteFileAsync(http, "swagger-ui.css", "text/css"),
            _ => JsonResponse.WriteAsync(http, StatusCodes.Status404NotFound, "NoSuchPath", $"The file does not exist; open {PagePath}.").AsTask(),
        };
    }

    static Task RedirectAsync(HttpContext http, string location)
    {
        http.Response.Redirect(location, permanent: true);
        return Task.CompletedTask;
    }

    static async Task WriteFileAsync(HttpContext http, string name, string mediaType)
    {
        http.Response.ContentType = mediaType + "; charset=utf-8";
        await using var file = Open(name);
        await file.CopyToAsync(http.Response.Body, http.RequestAborted);
    }

    static string ReadDocument()
    {
        using var reader = new StreamReader(Open("openapi.json"));
        var version = typeof(ApiDescription).Assembly.GetName().Version!.ToString(3);
        return reader.ReadToEnd().Replace(VersionPlaceholder, version, StringComparison.Ordinal);
    }

    static GZipStream Open(string name) =>
        new(typeof(ApiDescription).Assembly.GetManifestResourceStream($"docs/{name}.gz")!, CompressionMode.Decompress);
}
