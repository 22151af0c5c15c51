namespace EdgeControlPlane;

public static class SchemaEndpoints
{
    public static void MapSchemas(this IEndpointRouteBuilder app)
    {
        var schemas = app.MapGroup("/api/v1/schemas").WithTags("Schemas");
        schemas.MapPost("/", async (Schema schema, HttpRequest request, IGrainCaller grains) =>
        {
            schema.Check().Throw();
            await grains.Once(request).TheFleet().AddSchema(schema);
            return TypedResults.Created($"/api/v1/schemas/{schema.Version}", schema);
        }).RequireAuthorization(Access.Operate);
        schemas.MapPut("/{version:int}", async (int version, Schema schema, HttpRequest request, IGrainCaller grains) =>
        {
            if (schema.Version != 0 && schema.Version != version)
                throw new InvalidRequestException("version", $"is {schema.Version}, but the path has {version}");
            schema = schema with { Version = version };
            schema.Check().Throw();
            return await grains.Once(request).TheFleet().CorrectSchema(schema) ? schema : throw Missing(version);
        }).RequireAuthorization(Access.Operate);

        var look = schemas.MapGroup("").RequireAuthorization(Access.Look);
        look.MapGet("/", async (int? above, int? limit, Table<SchemaRow> table, IGrainCaller grains) =>
            await SchemaRow.ReadAsync(table, above ?? 0, await grains.TheFleet().SchemaVersion(), Paging.Limit(limit)));
        look.MapGet("/{version:int}", Show);
        look.MapGet("/{version:int}/download", async (int version, Table<SchemaRow> table, IGrainCaller grains) =>
            (await Show(version, table, grains)).UpSql);
    }

    static async Task<Schema> Show(int version, Table<SchemaRow> table, IGrainCaller grains) =>
        await SchemaRow.FindAsync(table, version, await grains.TheFleet().SchemaVersion()) ?? throw Missing(version);

    static NotFoundException Missing(int version) => new($"schema {version}");
}
