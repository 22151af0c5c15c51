using System.Globalization;
using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>Uses the tutorial's cluster from the installed tool and from other programs.</summary>
[Collection(InstallationCollection.Name)]
public class ShopClusterTests(Installation installed, ShopCluster shop) : IClassFixture<ShopCluster>
{
    [Fact]
    public async Task A_client_calls_the_first_grain_through_a_contracts_project_without_AspNetCore_or_ProtoActor()
    {
        var library = installed.LibraryProject;
        var contracts = library.Replace("ActorCluster.Server", "ActorCluster.Abstractions", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(installed.Folder("Contracts"), "Contracts.csproj"), contracts);
        await File.WriteAllTextAsync(Path.Combine(installed.Folder("Contracts"), "ICart.cs"), ManualPage.Start.Snippet("csharp", "interface ICart"));
        var project = library.Replace("ActorCluster.Server", "ActorCluster.Client", StringComparison.Ordinal)
            .Replace("</PropertyGroup>", "<OutputType>Exe</OutputType></PropertyGroup>", StringComparison.Ordinal)
            .Replace("</ItemGroup>", """<ProjectReference Include="../Contracts/Contracts.csproj" /></ItemGroup>""", StringComparison.Ordinal);
        var program = ManualPage.Start.Snippet("csharp", "ConnectAsync").Replace("\"alice\"", "\"another alice\"", StringComparison.Ordinal);
        await File.WriteAllTextAsync(Path.Combine(installed.Folder("Caller"), "Caller.csproj"), project);
        await File.WriteAllTextAsync(Path.Combine(installed.Folder("Caller"), "Program.cs"), shop.WithPorts(program));
        var caller = await installed.BuildAsync(installed.Folder("Caller"));

        Assert.Contains(
            "Alice has 2 things in her cart.", await Command.RunAsync(installed.Folder("Caller"), "dotnet", caller), StringComparison.Ordinal);
        Assert.Contains(
            "Alice has 4 things in her cart.", await Command.RunAsync(installed.Folder("Caller"), "dotnet", caller), StringComparison.Ordinal);

        var restored = await File.ReadAllTextAsync(Path.Combine(installed.Folder("Contracts"), "obj", "project.assets.json"));
        Assert.Contains("ActorCluster.Abstractions/", restored, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"Microsoft\.AspNetCore|""Proto\.", restored);
    }

    [Fact]
    public async Task A_killed_node_changes_nothing()
    {
        var calls = ManualPage.Start.Calls;
        Assert.Equal(2, calls.Count);
        Assert.Equal(calls[0].Answer, await shop.ShellAsync(calls[0].Command));
        var place = JsonElement.Parse(await shop.ActorCtlAsync("where", "cart", "alice", "--json"));
        shop.Kill(place.GetProperty("located").GetProperty("node").GetString()!);
        Assert.Equal(calls[1].Answer, await shop.ShellAsync(calls[1].Command));
    }

    [Fact]
    public async Task Actorctl_talks_to_a_node_in_an_application()
    {
        Assert.Contains("n1", await shop.ActorCtlAsync("members"), StringComparison.Ordinal);
        await shop.ActorCtlAsync("kv", "set", "colour", "blue");
        Assert.Equal("blue", await shop.ActorCtlAsync("kv", "get", "colour"));
    }

    /// <summary>Its assemblies of gRPC and Proto.Actor are those that the node and the client use.</summary>
    [Fact]
    public async Task Node_and_client_run_in_an_application_with_gRPC_and_ProtoActor_of_its_own()
    {
        var folder = installed.Folder("Neighbour");
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Neighbour")))
            File.Copy(file, Path.Combine(folder, Path.GetFileName(file)));
        await File.WriteAllTextAsync(Path.Combine(folder, "shop.proto"), ManualPage.Interfaces.Snippet("protobuf"));
        await File.WriteAllTextAsync(Path.Combine(folder, "BasketGrain.cs"), ManualPage.Interfaces.Snippet("csharp", "BasketBase"));
        File.Copy(Path.Combine(Build.RepositoryRoot, "Directory.Packages.props"), Path.Combine(folder, "Directory.Packages.props"));
        var neighbour = await installed.BuildAsync(folder);
        Assert.Equal((true, 0), Installation.RuntimeSettingsOf(neighbour));

        var port = Ports.Take().ToString(CultureInfo.InvariantCulture);
        var output = await Command.RunAsync(folder, "dotnet", neighbour, Ports.TakeAddress(), "data", port, shop.Node);
        foreach (var line in new[]
        {
            "The node is up.",
            "The basket has 2 books.",
            "Hello from gRPC.",
            "Hello from Proto.Actor.",
            "Hello from the cluster.",
        })
            Assert.Contains(line, output, StringComparison.Ordinal);
    }
}
