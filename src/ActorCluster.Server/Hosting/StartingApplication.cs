using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace ActorCluster.Hosting;

/// <summary>
/// Handles the requests of an <see cref="EarlyWebServer"/>. Until the application has started, liveness probes get 200 and all other requests get
/// 503. After that, the application handles every request.
/// </summary>
/// <param name="status">Returns what the application is waiting for.</param>
sealed class StartingApplication(Func<string> status) : IHttpApplication<StartingApplication.IRequest>
{
    volatile Func<IFeatureCollection, IRequest>? _started;

    /// <summary>One request, with the code that handles it.</summary>
    public interface IRequest
    {
        Task ProcessAsync();

        void End(Exception? exception);
    }

    public static string StatusOf(ClusterNode node) => node.Starting is { Length: > 0 } progress ? progress : "The application is starting";

    public void SwitchTo<TContext>(IHttpApplication<TContext> application) where TContext : notnull =>
        _started = features => new ApplicationRequest<TContext>(application, application.CreateContext(features));

    public IRequest CreateContext(IFeatureCollection contextFeatures) =>
        _started?.Invoke(contextFeatures) ?? new EarlyRequest(new DefaultHttpContext(contextFeatures), status());

    public Task ProcessRequestAsync(IRequest context) => context.ProcessAsync();

    public void DisposeContext(IRequest context, Exception? exception) => context.End(exception);

    sealed class ApplicationRequest<TContext>(IHttpApplication<TContext> application, TContext context) : IRequest where TContext : notnull
    {
        public Task ProcessAsync() => application.ProcessRequestAsync(context);

        public void End(Exception? exception) => application.DisposeContext(context, exception);
    }

    sealed class EarlyRequest(HttpContext http, string status) : IRequest
    {
        /// <summary>Gets whether the path is the node's own under any prefix, or the convention of ASP.NET Core, Aspire or Kubernetes.</summary>
        bool IsLivenessProbe => (HttpMethods.IsGet(http.Request.Method) || HttpMethods.IsHead(http.Request.Method))
            && http.Request.Path.Value is { } path
            && (path.EndsWith("/health/live", StringComparison.Ordinal) || path is "/healthz/live" or "/alive" or "/livez");

        public Task ProcessAsync()
        {
            if (!IsLivenessProbe) (http.Response.StatusCode, http.Response.Headers.RetryAfter) = (StatusCodes.Status503ServiceUnavailable, "1");
            http.Response.ContentType = "text/plain; charset=utf-8";
            return http.Response.WriteAsync(status, http.RequestAborted);
        }

        public void End(Exception? exception)
        {
            // Kestrel owns everything that the request used.
        }
    }
}
