using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>
/// The packages in a folder feed, the tools installed from it, and the application of docs/tutorial/start.md built with them: all in an empty
/// folder outside the repository, and without a network.
/// </summary>
public sealed class Installation : IAsyncLifetime
{
    readonly string _root = Directory.CreateTempSubdirectory("actorcluster-packages-").FullName;

    public BuildServer Sdk { get; } = new();

    public string PackOutput { get; private set; } = "";

    /// <summary>The files of the application as its build has created them.</summary>
    public IReadOnlyList<(string Name, long Length)> ShopFiles { get; private set; } = [];

    public string Feed => Path.Combine(_root, "feed");

    /// <summary>The text of the application's project file, changed to that of a class library with only the server's package.</summary>
    public string LibraryProject => string.Join('\n', File.ReadLines(Path.Combine(Folder("Shop"), "Shop.csproj"))
        .Where(line => !line.Contains("ActorCluster.RocksDb", StringComparison.Ordinal))).Replace("Sdk.Web", "Sdk", StringComparison.Ordinal);

    public async Task InitializeAsync()
    {
        PackOutput = await PackAsync();
        await File.WriteAllTextAsync(Path.Combine(_root, "nuget.config"), Sources());
        foreach (var tool in new[] { "actorctl", "actorcluster-node" })
            await Command.RunAsync(_root, "dotnet", "tool", "install", tool, "--version", Build.Version, "--tool-path", Folder("tools"));
        PrecompiledLibraries.Replace(Folder("tools"));

        await NewAsync("install", Path.Combine(Feed, $"ActorCluster.Templates.{Build.Version}.nupkg"));
        await NewAsync("actorcluster", "--name", "Shop", "--output", ".", "--no-update-check");
        await Sdk.RunAsync(_root, "build", "Shop", "-o", "Shop/out");
        ShopFiles = [.. new DirectoryInfo(Folder("Shop/out")).GetFiles("*", SearchOption.AllDirectories).Select(file => (file.Name, file.Length))];
        PrecompiledLibraries.Replace(Folder("Shop/out"));
    }

    public async Task DisposeAsync()
    {
        await Sdk.StopAsync(_root);
        Directory.Delete(_root, recursive: true);
    }

    /// <summary>Creates a folder in the user's workspace.</summary>
    public string Folder(string name) => Directory.CreateDirectory(Path.Combine(_root, name)).FullName;

    /// <summary>Copies the built application without its subfolders and the files that have a text in their names. Returns its assembly.</summary>
    public string CopyShopWithout(string text)
    {
        var (source, copy) = (Folder("Shop/out"), Folder($"without-{Guid.NewGuid():N}"));
        foreach (var file in Directory.GetFiles(source).Where(file => !Path.GetFileName(file).Contains(text, StringComparison.Ordinal)))
            File.Copy(file, Path.Combine(copy, Path.GetFileName(file)));
        return Path.Combine(copy, "Shop.dll");
    }

    public string Tool(string name) => Path.Combine(_root, "tools", OperatingSystem.IsWindows() ? name + ".exe" : name);

    /// <summary>Runs <c>dotnet new</c> with a template store of its own, so that the machine's templates do not change.</summary>
    public Task NewAsync(params string[] arguments) =>
        Command.RunAsync(_root, "dotnet", ["new", .. arguments, "--debug:custom-hive", Folder("hive")]);

    /// <summary>Builds the one project of a folder.</summary>
    /// <returns>The assembly.</returns>
    public async Task<string> BuildAsync(string folder)
    {
        await Sdk.RunAsync(folder, "build", "-o", "out", $"-p:ActorClusterVersion={Build.Version}");
        PrecompiledLibraries.Replace(Path.Combine(folder, "out"));
        return Path.Combine(folder, "out", Path.GetFileName(folder) + ".dll");
    }

    /// <summary>Returns the settings of the runtime that the packages give a built program.</summary>
    public static (bool? TieredPgo, int SpinLimit) RuntimeSettingsOf(string assembly)
    {
        var file = JsonElement.Parse(File.ReadAllText(Path.ChangeExtension(assembly, "runtimeconfig.json")));
        var settings = file.GetProperty("runtimeOptions").GetProperty("configProperties");
        return (
            settings.TryGetProperty("System.Runtime.TieredPGO", out var pgo) ? pgo.GetBoolean() : null,
            settings.GetProperty("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit").GetInt32());
    }

    /// <summary>Packs this build, or with PACKAGES_FROM_GIT=1 a fresh clone of the last commit, as a user without a feed would.</summary>
    async Task<string> PackAsync()
    {
        if (Environment.GetEnvironmentVariable("PACKAGES_FROM_GIT") != "1")
            return await Sdk.RunAsync(Build.RepositoryRoot, "pack", "-c", Build.Configuration, "--no-build", "-o", Feed);
        await Command.RunAsync(_root, "git", "clone", "--quiet", new Uri(Build.RepositoryRoot).AbsoluteUri, "clone");
        return await Command.RunAsync(Folder("clone"), "dotnet", "pack", "-c", "Release", "-o", Feed);
    }

    // Use a separate cache, because the machine's may hold other packages with the same version.
    string Sources() => $"""
        <configuration>
          <config><add key="globalPackagesFolder" value="cache" /></config>
          <packageSources><clear /><add key="feed" value="{Feed}" /></packageSources>
          <fallbackPackageFolders>
            <clear />
            {string.Concat(Build.PackageFolders.Select((folder, i) => $"""<add key="{i}" value="{folder}" />"""))}
          </fallbackPackageFolders>
        </configuration>
        """;
}

[CollectionDefinition(Name)]
public sealed class InstallationCollection : ICollectionFixture<Installation>
{
    public const string Name = "installation";
}
