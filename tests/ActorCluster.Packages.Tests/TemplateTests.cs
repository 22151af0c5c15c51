using System.Net.Http.Json;
using System.Xml.Linq;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>Adds the server package to the SDK's project templates, next to common libraries. These tests download packages.</summary>
[Collection(InstallationCollection.Name)]
public sealed class TemplateTests(Installation installed) : IDisposable
{
    const string Variable = "TEMPLATES";

    /// <summary>The folder is outside the installation, so that the machine's package sources apply.</summary>
    readonly string _folder = Directory.CreateTempSubdirectory("actorcluster-template-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [LongFact(Variable)]
    public Task Web_API() => RunAsync("webapi", [], page: "/openapi/v1.json");

    [LongFact(Variable)]
    public Task Blazor() =>
        RunAsync("blazor", [$"ActorCluster.SignalR/{Build.Version}"], "builder.Services.AddSignalR().AddActorCluster();", page: "/");

    [LongFact(Variable)]
    public Task Worker() => RunAsync("worker", []);

    /// <summary>The template's version of gRPC is lower than the one that Proto.Remote requires.</summary>
    [LongFact(Variable)]
    public Task Grpc() => RunAsync("grpc", ["Grpc.AspNetCore/2.70.0"]);

    [LongFact(Variable)]
    public Task Controllers_with_common_libraries() => RunAsync(
        "webapi --use-controllers --no-openapi",
        [
            "Swashbuckle.AspNetCore/9.0.6", "Microsoft.AspNetCore.Authentication.JwtBearer/10.0.0", "Serilog.AspNetCore/9.0.0",
            "OpenTelemetry.Extensions.Hosting/1.12.0", "Microsoft.EntityFrameworkCore/10.0.0",
        ],
        services: """
            builder.Services.AddSwaggerGen().AddAuthentication().AddJwtBearer();
            builder.Services.AddOpenTelemetry().WithMetrics(metrics => metrics.AddMeter(ActorClusterTelemetry.Names));
            Serilog.SerilogServiceCollectionExtensions.AddSerilog(builder.Services, _ => { }, writeToProviders: true);
            """,
        middleware: "app.UseSwagger().UseSwaggerUI();",
        page: "/swagger/v1/swagger.json");

    /// <summary>Builds and starts the application, and requests a grain, the node's API description, and a page of the application's own.</summary>
    async Task RunAsync(string template, string[] packages, string services = "", string middleware = "", string? page = null)
    {
        await Command.RunAsync(_folder, "dotnet", $"new {template} --name Shop --output . --no-restore --no-update-check".Split(' '));
        AddPackages([.. packages, $"ActorCluster.Server/{Build.Version}"]);
        AddNode(services, middleware);
        await Command.RunAsync(_folder, "dotnet", "build", "-o", "out");

        var web = $"http://{Ports.TakeAddress()}";
        using var shop = Command.Start(_folder, "dotnet", "out/Shop.dll", "--environment=Development", $"--urls={web}");
        var dashboard = (await shop.LineAsync("is ready. Dashboard: ")).Split("Dashboard: ")[1];
        using var http = new HttpClient { BaseAddress = new Uri(dashboard.Trim('"')) };
        using var added = await http.PostAsJsonAsync("/v1/grains/counter/a/CounterAdd", new { amount = 2 });
        Assert.True(added.IsSuccessStatusCode, shop.Output);
        Assert.Contains("CallGrain", await http.GetStringAsync("/openapi/v1.json"), StringComparison.Ordinal);
        if (page is not null) Assert.Contains("weather", await http.GetStringAsync(web + page), StringComparison.OrdinalIgnoreCase);
    }

    void AddPackages(string[] packages)
    {
        var path = Path.Combine(_folder, "Shop.csproj");
        var project = XElement.Load(path);
        project.Element("PropertyGroup")!.Add(
            new XElement("RestoreAdditionalProjectSources", installed.Feed),
            new XElement("RestorePackagesPath", installed.Folder("template-cache")));
        foreach (var parts in packages.Select(package => package.Split('/')))
        {
            project.Descendants("PackageReference").Where(reference => reference.Attribute("Include")?.Value == parts[0]).Remove();
            project.Add(XElement.Parse($"""<ItemGroup><PackageReference Include="{parts[0]}" Version="{parts[1]}" /></ItemGroup>"""));
        }

        project.Save(path);
    }

    void AddNode(string services, string middleware)
    {
        var path = Path.Combine(_folder, "Program.cs");
        var lines = File.ReadAllLines(path);
        var build = Array.FindIndex(lines, line => line.Contains("builder.Build()", StringComparison.Ordinal));
        lines[build] = $$"""builder.Services.AddActorCluster(_ => { }); {{services}} {{lines[build]}} {{middleware}}""";
        File.WriteAllLines(path, lines.Prepend("using ActorCluster;"));
    }
}
