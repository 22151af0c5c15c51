using System.Security.Claims;
using Microsoft.AspNetCore.Http.HttpResults;

namespace EdgeControlPlane;

public static class FunctionEndpoints
{
    public static void MapFunctions(this IEndpointRouteBuilder app)
    {
        var functions = app.MapGroup("/api/v1/functions").WithTags("Functions");
        var look = functions.MapGroup("").RequireAuthorization(Access.Look);
        look.MapGet("/", (int? limit, string? from, IGrainCaller grains, CancellationToken ct) =>
            grains.Query<FunctionRecord>("function").PageAsync(limit, from, function => function.State.Summarize(function.Identity), ct));
        look.MapGet("/{id}", async (string id, IGrainCaller grains) => await grains.Function(id).Show() ?? throw Missing(id));

        var develop = functions.MapGroup("").RequireAuthorization(Access.Develop);
        develop.MapPost("/", Register);
        develop.MapPost("/register", Register);

        var own = develop.MapGroup("/{id}").AddEndpointFilter(OfOwnProject);
        own.MapDelete("", async (string id, HttpRequest request, IGrainCaller grains) =>
            await grains.Once(request).Function(id).Delete() ? TypedResults.NoContent() : throw Missing(id));
        own.MapPost("/upload", Upload).TakesFile("application/wasm");
        own.MapPost("/deploy", (string id, Deploy deploy, HttpRequest request, IGrainCaller grains) => Begin(id, deploy, grains.Once(request)));
        own.MapPost("/deploy/{node}", async (string id, string node, HttpRequest request, IGrainCaller grains) =>
        {
            _ = await grains.EdgeNode(node).Show() ?? throw new NotFoundException($"node {node}");
            await Begin(id, new Deploy(PopSelector: $"id=='{node}'"), grains.Once(request));
            return new { Status = "queued" };
        });
        own.MapPost("/rollback", async (string id, int? version, HttpRequest request, IGrainCaller grains) =>
            await grains.Once(request).Function(id).RollBack(version) ?? throw Missing(id));
    }

    static async Task<Created<RegisteredFunction>> Register(RegisterFunction function, ClaimsPrincipal caller, IGrainCaller grains)
    {
        function.Check().Throw();
        caller.MustOwn(function.OwnerProjectId);
        var info = await grains.Function(function.Name).Register(function);
        return TypedResults.Created($"/api/v1/functions/{info.Id}", new RegisteredFunction(info, $"/api/v1/functions/{info.Id}/upload"));
    }

    /// <summary>Stores the module before creating its version, so that every version has a module.</summary>
    static async Task<FunctionVersion> Upload(
        string id, HttpRequest request, ModuleChecker checker, IArtifacts artifacts, IGrainCaller grains, CancellationToken ct)
    {
        var settings = await grains.Function(id).Settings() ?? throw Missing(id);
        var module = await Uploads.ReadAsync(request, ModuleChecker.MaxBytes, ct);
        var facts = checker.Check(module, settings);
        await artifacts.PutAsync(id, facts.Hash, module, ct);
        return await grains.Once(request).Function(id).AddVersion(facts) ?? throw Missing(id);
    }

    static async Task<Deployment> Begin(string id, Deploy deploy, IGrainCaller grains)
    {
        deploy.Check().Throw();
        return await grains.Function(id).Deploy(deploy) ?? throw Missing(id);
    }

    static async ValueTask<object?> OfOwnProject(EndpointFilterInvocationContext call, EndpointFilterDelegate next)
    {
        var (http, id) = (call.HttpContext, call.GetArgument<string>(0));
        var function = await http.RequestServices.GetRequiredService<IGrainCaller>().Function(id).Settings() ?? throw Missing(id);
        http.User.MustOwn(function.OwnerProjectId);
        return await next(call);
    }

    static NotFoundException Missing(string id) => new($"function {id}");
}
