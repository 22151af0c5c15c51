using System.Runtime.InteropServices;
using ActorCluster.Testing.Commands;
using Xunit.Abstractions;

namespace ActorCluster.Packages.Tests;

/// <summary>Uses the application that <c>dotnet new actorcluster</c> creates. This repository restores the packages of its test project.</summary>
[Collection(InstallationCollection.Name)]
public sealed class ProjectTemplateTests(Installation installed, ITestOutputHelper output)
{
    /// <summary>A dot, a dash and a space, which file names keep and a namespace cannot all contain.</summary>
    const string Name = "Contoso.web-shop 2";

    [Fact]
    public async Task The_application_passes_its_test_runs_and_publishes_what_its_Dockerfile_starts()
    {
        await installed.NewAsync("actorcluster", "--name", Name, "--no-update-check");
        var folder = installed.Folder(Name);

        Assert.Matches(@"Passed: +1,", await installed.Sdk.RunAsync(folder, "test", "-p:TreatWarningsAsErrors=true", "-p:EnableNETAnalyzers=true"));
        var restored = await File.ReadAllTextAsync(Path.Combine(folder, $"{Name}.Tests", "obj", "project.assets.json"));
        Assert.Contains($"\"ActorCluster.Server/{Build.Version}\"", restored, StringComparison.Ordinal);
        Assert.DoesNotMatch("(?i)AWSSDK", restored);

        // The publication below selects the assemblies to precompile, and compiles those of them that have no image yet.
        var built = Path.Combine(folder, Name, "bin");
        PrecompiledLibraries.Copy(built, installed.Folder($"{Name}/{Name}/obj/Release/net10.0/{RuntimeInformation.RuntimeIdentifier}/R2R"));
        PrecompiledLibraries.Replace(built);

        using var http = new HttpClient { BaseAddress = new Uri($"http://{Ports.TakeAddress()}") };
        using (var app = Command.Start(folder, "dotnet", "run", "--no-build", "--project", Name, "--", $"--urls={http.BaseAddress}"))
        {
            await app.LineAsync("is ready. Dashboard: ");
            using var added = await http.PostAsync("/carts/alice/book?count=2", content: null);
            Assert.Equal("""{"book":2}""", await http.GetStringAsync("/carts/alice"));
            await UntilAsync(async () => (await http.GetAsync("/health/ready")).IsSuccessStatusCode);
            Assert.True(Directory.Exists(Path.Combine(folder, Name, ".actorcluster", Name)));
        }

        Assert.DoesNotContain("ACTOR068", await installed.Sdk.RunAsync(folder, "publish", Name, "-o", "out"), StringComparison.Ordinal);
        Assert.Contains($"""ENTRYPOINT ["dotnet", "{Name}.dll"]""", await File.ReadAllLinesAsync(Path.Combine(folder, "Dockerfile")));
        Assert.True(File.Exists(Path.Combine(folder, "out", $"{Name}.dll")));
        Assert.True(File.Exists(Path.Combine(folder, ".gitignore")));

        var compiled = await CountCompiledMethodsAsync(Path.Combine(folder, "out"));
        output.WriteLine($"The published application compiled {compiled} methods before its first write returned.");
        Assert.InRange(compiled, 100, 7000);
    }

    /// <summary>Starts the published application as a one-node cluster, and counts the methods that it compiles until a write has returned.</summary>
    static async Task<int> CountCompiledMethodsAsync(string folder)
    {
        var (list, listen) = (Path.Combine(folder, "compiled.txt"), Ports.TakeAddress());
        using var http = new HttpClient { BaseAddress = new Uri($"http://{Ports.TakeAddress()}") };
        using var app = Command.Start(
            folder,
            "env",
            "DOTNET_JitDisasmSummary=1",
            $"DOTNET_JitStdOutFile={list}",
            "dotnet",
            $"{Name}.dll",
            $"--urls={http.BaseAddress}",
            "--ActorCluster:Name=n1",
            "--ActorCluster:Expect=1",
            $"--ActorCluster:Listen={listen}",
            $"--ActorCluster:Seeds={listen}",
            $"--ActorCluster:DataDirectory={Path.Combine(folder, "..", "published-data")}");
        await app.LineAsync("is Up in cluster");
        await app.LineAsync("Now listening on");
        using var added = await http.PostAsync("/carts/alice/book?count=2", content: null);
        added.EnsureSuccessStatusCode();
        return File.ReadLines(list).Count();
    }
}
