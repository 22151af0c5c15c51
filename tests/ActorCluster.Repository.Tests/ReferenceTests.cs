using ActorCluster.Repository.Tests.Reference;

namespace ActorCluster.Repository.Tests;

/// <summary>
/// Checks that docs/reference matches the code. <c>REWRITE=1 dotnet test tests/ActorCluster.Repository.Tests</c> regenerates it.
/// </summary>
public class ReferenceTests
{
    const string Origin = "<!-- Made from the code: REWRITE=1 dotnet test tests/ActorCluster.Repository.Tests -->";

    [Fact]
    public Task Settings() => CompareAsync("settings", "Settings", Task.FromResult(SettingsPage.Write()));

    [Fact]
    public Task Commands() => CompareAsync("actorctl", "Commands of actorctl", Task.FromResult(CommandsPage.Write()));

    [Fact]
    public Task Metrics() => CompareAsync("metrics", "Metrics", Task.FromResult(MetricsPage.Write()));

    [Fact]
    public Task Errors() => CompareAsync("errors", "Error codes", Task.FromResult(ErrorsPage.Write()));

    [Fact]
    public Task Http() => CompareAsync("http", "HTTP routes", HttpPage.WriteAsync());

    [Fact]
    public Task Grpc() => CompareAsync("grpc", "gRPC methods", Task.FromResult(GrpcPage.Write()));

    [Fact]
    public Task Limits() => CompareAsync("limits", "Limits", Task.FromResult(LimitsPage.Write()));

    [Fact]
    public async Task OpenApi() => await CompareAsync("src/ActorCluster.Web/Description/openapi.json", await OpenApiFile.WriteAsync());

    static async Task CompareAsync(string name, string title, Task<string> made) =>
        await CompareAsync($"docs/reference/{name}.md", $"# {title}\n\n{Origin}\n\n{await made}");

    static async Task CompareAsync(string path, string text)
    {
        if (Environment.GetEnvironmentVariable("REWRITE") == "1") await File.WriteAllTextAsync(Path.Combine(SourceTree.Root, path), text);
        else
            Assert.True(
                SourceTree.Read(path) == text,
                $"{path} is out of date. REWRITE=1 dotnet test tests/ActorCluster.Repository.Tests regenerates it.");
    }
}
