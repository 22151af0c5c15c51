using System.Globalization;
using System.Net.Http.Json;
using System.Text.Json;

namespace ActorCluster.Packages.Tests;

[Collection(InstallationCollection.Name)]
public class InstalledPackagesTests(Installation installed)
{
    [Fact]
    public async Task The_first_grain_answers_the_first_program_that_calls()
    {
        var project = ManualPage.Start.Snippet("xml").Replace("\"ActorCluster\"", "\"ActorCluster.Client\"", StringComparison.Ordinal);
        var caller = await installed.BuildAsync("Caller", project, ManualPage.Start.Snippet("csharp", "ConnectAsync").Replace("\"alice\"", "\"another alice\"", StringComparison.Ordinal));

        Assert.Contains("Alice has 2 things in her cart.", await Command.RunAsync(installed.Folder("Caller"), "dotnet", caller), StringComparison.Ordinal);
        Assert.Contains("Alice has 4 things in her cart.", await Command.RunAsync(installed.Folder("Caller"), "dotnet", caller), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_killed_node_changes_nothing()
    {
        var calls = ManualPage.Start.Calls;
        Assert.Equal(2, calls.Count);
        Assert.Equal(calls[0].Answer, await installed.ShellAsync(calls[0].Command));
        var place = JsonElement.Parse(await installed.ActorCtlAsync("where", "cart", "alice", "--json"));
        installed.Kill(place.GetProperty("located").GetProperty("node").GetString()!);
        Assert.Equal(calls[1].Answer, await installed.ShellAsync(calls[1].Command));
    }

    [Fact]
    public async Task Actorctl_talks_to_a_node_in_an_application()
    {
        Assert.Contains("n1", await installed.ActorCtlAsync("members"), StringComparison.Ordinal);
        await installed.ActorCtlAsync("kv", "set", "colour", "blue");
        Assert.Equal("blue", await installed.ActorCtlAsync("kv", "get", "colour"));
    }

    [Fact]
    public async Task The_node_as_a_tool_serves_keys_over_HTTP()
    {
        var (address, http) = (Ports.TakeAddress(), Ports.TakeAddress());
        using var node = Command.Start(
            installed.Folder("node"), installed.Tool("actorcluster-node"),
            "--name", "n1", "--listen", address, "--http", http, "--seeds", address, "--expect", "1", "--data", "data");
        await node.UntilAsync(installed.Folder("node"), installed.Tool("actorctl"), "--node", address, "kv", "set", "greeting", "hello");

        using var client = new HttpClient { BaseAddress = new Uri($"http://{http}") };
        Assert.Equal("hello", await client.GetStringAsync("/v1/kv/greeting"));
        var members = await client.GetFromJsonAsync<JsonElement>("/v1/members");
        Assert.Equal(Build.Version, members.GetProperty("members")[0].GetProperty("version").GetString());
    }

    /// <summary>Its assemblies of gRPC and Proto.Actor are those that the node and the client use.</summary>
    [Fact]
    public async Task Node_and_client_run_in_an_application_with_gRPC_and_ProtoActor_of_its_own()
    {
        var folder = installed.Folder("Neighbour");
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Neighbour"))) File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        await File.WriteAllTextAsync(Path.Combine(folder, "shop.proto"), ManualPage.Hosting.Snippet("protobuf"));
        await File.WriteAllTextAsync(Path.Combine(folder, "BasketGrain.cs"), ManualPage.Hosting.Snippet("csharp", "BasketBase"));
        File.Copy(Path.Combine(Build.RepositoryRoot, "Directory.Packages.props"), Path.Combine(folder, "Directory.Packages.props"));
        var neighbour = await Installation.BuildAsync(folder);

        var port = Ports.Take().ToString(CultureInfo.InvariantCulture);
        var output = await Command.RunAsync(folder, "dotnet", neighbour, Ports.TakeAddress(), "data", port, installed.Node);
        foreach (var line in new[] { "The node is up.", "The basket has 2 books.", "Hello from gRPC.", "Hello from Proto.Actor.", "Hello from the cluster." }) Assert.Contains(line, output, StringComparison.Ordinal);
    }
}
