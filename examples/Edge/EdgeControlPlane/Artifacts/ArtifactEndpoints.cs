using Microsoft.Net.Http.Headers;

namespace EdgeControlPlane;

public static class ArtifactEndpoints
{
    public static void MapArtifacts(this IEndpointRouteBuilder app)
    {
        var artifacts = app.MapGroup("/api/v1").WithTags("Functions").RequireAuthorization(Access.Download);
        artifacts.MapGet("/artifacts/{id}/{version:int}", Download);
        artifacts.MapGet("/functions/{id}/download", Download);
    }

    static async Task<IResult> Download(
        string id, int? version, HttpResponse response, IArtifacts artifacts, IGrainCaller grains, CancellationToken ct)
    {
        var function = await grains.Function(id).Show() ?? throw new NotFoundException($"function {id}");
        response.HttpContext.User.MustOwn(function.OwnerProjectId);
        var wanted = function.Versions.FirstOrDefault(v => v.Version == (version ?? function.Versions.Count))
            ?? throw new NotFoundException($"version {version} of {id}");
        response.Headers.ETag = new EntityTagHeaderValue($"\"{wanted.Hash}\"").ToString();
        response.Headers["X-Content-SHA256"] = wanted.Hash;
        return await artifacts.GetAsync(id, wanted.Hash, ct);
    }
}
