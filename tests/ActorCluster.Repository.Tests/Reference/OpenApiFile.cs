using System.Text.Json.Serialization;
using ActorCluster.Web.Description;
using ActorCluster.Web.Routing;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.OpenApi;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.OpenApi;

namespace ActorCluster.Repository.Tests.Reference;

/// <summary>Generates the OpenAPI document that <see cref="ApiDescription"/> serves, from the descriptions in the route table.</summary>
static class OpenApiFile
{
    const string Version = "v1";

    public static async Task<string> WriteAsync()
    {
        await using var application = BuildApplication();
        var document = await application.Services.GetRequiredKeyedService<IOpenApiDocumentProvider>(Version).GetOpenApiDocumentAsync();
        return await document.SerializeAsJsonAsync(OpenApiSpecVersion.OpenApi3_1) + "\n";
    }

    /// <summary>Builds an application that only declares the routes and is never started.</summary>
    static WebApplication BuildApplication()
    {
        var builder = WebApplication.CreateEmptyBuilder(
            new WebApplicationOptions { ApplicationName = typeof(ApiDescription).Assembly.GetName().Name });
        builder.WebHost.UseKestrelCore();
        builder.Services.AddRoutingCore();
        builder.Services.ConfigureHttpJsonOptions(json =>
        {
            json.SerializerOptions.NumberHandling = JsonNumberHandling.Strict;
            json.SerializerOptions.Converters.Add(new JsonStringEnumConverter());
        });
        builder.Services.AddOpenApi(
            Version, options => options.AddOperationTransformer(MessageSchemas.TransformAsync).AddDocumentTransformer(AddInfoAsync));
        var application = builder.Build();
        IApplicationBuilder pipeline = application;
        pipeline.UseRouting().UseEndpoints(routes =>
        {
            foreach (var (resource, route) in RouteTable.Routes)
            {
                route.Description?.Invoke(signature => routes.MapMethods(resource.Template, [route.Method], signature)
                    .WithName(route.Name).WithTags(resource.Group.Tag).Fails(resource.Group.Failures));
            }
        });
        return application;
    }

    static Task AddInfoAsync(OpenApiDocument document, OpenApiDocumentTransformerContext context, CancellationToken ct)
    {
        document.Info = new OpenApiInfo
        {
            Title = "ActorCluster",
            Version = ApiDescription.VersionPlaceholder,
            Description = "Every node serves every key, table and grain. Errors are RFC 9457 problem details that state the outcome of the "
                + "request and whether it is safe to retry.",
        };
        document.Servers = [new OpenApiServer { Url = ApiDescription.ServerPlaceholder }];
        return Task.CompletedTask;
    }
}
