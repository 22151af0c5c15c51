namespace EdgeControlPlane;

public static class PageEndpoints
{
    public static IServiceCollection AddPage(this IServiceCollection services) => services.AddSingleton<FleetView>();

    public static void MapPage(this IEndpointRouteBuilder app)
    {
        Map("/", "index.html", "text/html; charset=utf-8");
        Map("/fleet.css", "fleet.css", "text/css; charset=utf-8");
        Map("/fleet.js", "fleet.js", "text/javascript; charset=utf-8");
        app.MapGet("/fleet/stream", (FleetView view, HttpResponse response, CancellationToken ct) =>
        {
            response.Headers["X-Accel-Buffering"] = "no"; // Otherwise nginx holds events back until its buffer is full.
            return TypedResults.ServerSentEvents(view.FollowAsync(ct));
        }).ExcludeFromDescription().RequireAuthorization(Access.Look);

        void Map(string path, string file, string type) => app.MapGet(path, (HttpResponse response) =>
        {
            // Whatever users put in names, the page runs only its own script and connects only to its own server.
            response.Headers.ContentSecurityPolicy = "default-src 'self'; img-src data:; frame-ancestors 'none'";
            response.Headers.CacheControl = "no-cache";
            return Results.Stream(typeof(PageEndpoints).Assembly.GetManifestResourceStream(file)!, type);
        }).ExcludeFromDescription();
    }
}
