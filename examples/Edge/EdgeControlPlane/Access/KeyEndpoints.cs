namespace EdgeControlPlane;

public static class KeyEndpoints
{
    public static void MapKeys(this IEndpointRouteBuilder app)
    {
        var keys = app.MapGroup("/api/v1/keys").WithTags("Access").RequireAuthorization(Access.Operate);
        keys.MapPost("/", async (NewApiKey key, HttpRequest request, ApiKeys all) =>
        {
            key.Check().Throw();
            var id = request.NewId();
            var made = await all.MakeAsync(id, request: id, key);
            return TypedResults.Created($"/api/v1/keys/{made.Info.Id}", made);
        });
        keys.MapGet("/", (int? limit, string? from, IGrainCaller grains, CancellationToken ct) =>
            grains.Query<ApiKeyState>("apikey").Where(key => key.Known != null).AllowScan().PageAsync(limit, from, key => key.State.Known?.Info, ct));
        keys.MapPost("/{id}/rotate", async (string id, HttpRequest request, ApiKeys all, IGrainCaller grains) =>
        {
            var info = (await grains.ApiKey(id).Find() ?? throw new NotFoundException($"key {id}")).Info;
            return await all.MakeAsync(id, request.NewId(), new NewApiKey(info.Name, info.Role, info.Projects, info.PerMinute));
        });
        keys.MapDelete("/{id}", async (string id, IGrainCaller grains) =>
            await grains.ApiKey(id).Revoke() ? TypedResults.NoContent() : throw new NotFoundException($"key {id}"));

        // A node's token is valid for 90 days. The node calls this endpoint to get a new one before then.
        app.MapPost("/api/v1/auth/refresh", async (HttpContext http, NodeTokens tokens, IGrainCaller grains) =>
        {
            var node = http.User.Identity!.Name!;
            var token = await tokens.IssueAsync(node);
            await grains.EdgeNode(node).ChangeToken(NodeTokens.HashOf(token));
            return new { Token = token };
        }).WithTags("Access").RequireAuthorization(Access.Node);
    }
}
