using Microsoft.OpenApi;

namespace EdgeControlPlane;

/// <summary>Adds to /openapi/v1.json what the endpoints do not declare themselves.</summary>
public static class Description
{
    const string Bearer = "bearer";

    public static IServiceCollection AddDescription(this IServiceCollection services) => services.AddOpenApi(options =>
    {
        options.AddDocumentTransformer((document, _, _) =>
        {
            document.AddComponent(Bearer, new OpenApiSecurityScheme { Type = SecuritySchemeType.Http, Scheme = Bearer });
            document.Security = [new OpenApiSecurityRequirement { [new OpenApiSecuritySchemeReference(Bearer, document)] = [] }];
            return Task.CompletedTask;
        });
        // The generator cannot describe a field that has a custom converter, so the field gets the schema of its type.
        options.AddSchemaTransformer(async (schema, context, ct) =>
        {
            if (context.JsonPropertyInfo is not { CustomConverter: not null } field) return;
            var plain = await context.GetOrCreateSchemaAsync(field.PropertyType, null, ct);
            (schema.Type, schema.Format, schema.Enum) = (plain.Type, plain.Format, plain.Enum);
        });
        options.AddOperationTransformer(async (operation, context, ct) =>
        {
            var error = new OpenApiMediaType { Schema = await context.GetOrCreateSchemaAsync(typeof(ErrorBody), null, ct) };
            operation.Responses!["4XX"] = new OpenApiResponse
            {
                Description = "Validation errors, by field name",
                Content = new Dictionary<string, OpenApiMediaType> { ["application/json"] = error },
            };
        });
    });

    /// <summary>Declares that the request body is a file.</summary>
    public static void TakesFile(this RouteHandlerBuilder endpoint, string type) => endpoint.AddOpenApiOperationTransformer((operation, _, _) =>
    {
        var file = new OpenApiMediaType { Schema = new OpenApiSchema { Type = JsonSchemaType.String, Format = "binary" } };
        operation.RequestBody = new OpenApiRequestBody { Required = true, Content = new Dictionary<string, OpenApiMediaType> { [type] = file } };
        return Task.CompletedTask;
    });
}
