using System.Diagnostics;
using System.Globalization;
using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>
/// The packages in a folder feed, the tools installed from it, and the application of docs/tutorial/start.md built with them and running on three
/// nodes: all in an empty folder outside the repository, and without a network.
/// </summary>
public sealed class Installation : IAsyncLifetime
{
    const int Nodes = 3;

    readonly string _root = Directory.CreateTempSubdirectory("actorcluster-packages-").FullName;
    readonly int _port = Ports.Take(Nodes);
    Command? _shop;
    JsonElement[] _nodes = [];

    public string PackOutput { get; private set; } = "";

    public string Feed => Path.Combine(_root, "feed");

    /// <summary>The text of the application's project file, changed to that of a class library with only the server's package.</summary>
    public string LibraryProject => string.Join('\n', File.ReadLines(Path.Combine(Folder("Shop"), "Shop.csproj"))
        .Where(line => !line.Contains("ActorCluster.RocksDb", StringComparison.Ordinal))).Replace("Sdk.Web", "Sdk", StringComparison.Ordinal);

    /// <summary>The addresses of the application's nodes.</summary>
    public string Seeds => string.Join(',', _nodes.Select(AddressOf));

    /// <summary>The address of a node that is still running.</summary>
    public string Node => AddressOf(_nodes.First(node => IsAlive(ProcessOf(node))));

    public async Task InitializeAsync()
    {
        PackOutput = await PackAsync();
        await File.WriteAllTextAsync(Path.Combine(_root, "nuget.config"), Sources());
        foreach (var tool in new[] { "actorctl", "actorcluster-node" })
            await Command.RunAsync(_root, "dotnet", "tool", "install", tool, "--version", Build.Version, "--tool-path", Folder("tools"));

        await NewAsync("install", Path.Combine(Feed, $"ActorCluster.Templates.{Build.Version}.nupkg"));
        await NewAsync("actorcluster", "--name", "Shop", "--output", ".", "--no-update-check");
        var shop = await BuildAsync(Folder("Shop"));
        _shop = Command.Start(
            Folder("Shop"), "env", "ASPNETCORE_URLS=http://127.0.0.1:0",
            Tool("actorctl"), "dev", "--json", "--program", Path.GetRelativePath(Folder("Shop"), shop),
            "--port", _port.ToString(CultureInfo.InvariantCulture), "--http-port", Ports.Take(Nodes).ToString(CultureInfo.InvariantCulture));
        _nodes = [.. JsonElement.Parse(await _shop.FirstLineAsync()).GetProperty("nodes").EnumerateArray()];
    }

    public Task DisposeAsync()
    {
        _shop?.Dispose();
        Directory.Delete(_root, recursive: true);
        return Task.CompletedTask;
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

    /// <summary>Runs a command of an installed tool against the nodes of the application.</summary>
    public Task<string> ActorCtlAsync(params string[] arguments) => Command.RunAsync(_root, Tool("actorctl"), ["--seeds", Seeds, .. arguments]);

    /// <summary>Runs a line of the manual as a shell does.</summary>
    public Task<string> ShellAsync(string line) =>
        Command.RunAsync(_root, "bash", "-c", $"export PATH={Path.Combine(_root, "tools")}:$PATH ACTORCLUSTER_SEEDS={Seeds}\n{line}");

    /// <summary>Kills the process of a node.</summary>
    public void Kill(string name)
    {
        using var process = Process.GetProcessById(ProcessOf(_nodes.Single(node => node.GetProperty("name").GetString() == name)));
        process.Kill();
        process.WaitForExit();
    }

    /// <summary>Builds an application from a project and a program of the page, with the ports of these nodes.</summary>
    /// <returns>The assembly.</returns>
    public async Task<string> BuildAsync(string name, string project, string program)
    {
        var folder = Folder(name);
        await File.WriteAllTextAsync(Path.Combine(folder, name + ".csproj"), project);
        await File.WriteAllTextAsync(
            Path.Combine(folder, "Program.cs"),
            program.Replace("127.0.0.1:4050", AddressAt(0), StringComparison.Ordinal).Replace(
                "127.0.0.1:4051", AddressAt(1), StringComparison.Ordinal));
        return await BuildAsync(folder);
    }

    /// <summary>Writes the page's grain interface into a project's folder.</summary>
    public Task WriteContractAsync(string name) =>
        File.WriteAllTextAsync(Path.Combine(Folder(name), "ICart.cs"), ManualPage.Start.Snippet("csharp", "interface ICart"));

    /// <summary>Builds the one project of a folder.</summary>
    /// <returns>The assembly.</returns>
    public static async Task<string> BuildAsync(string folder)
    {
        await Command.RunAsync(folder, "dotnet", "build", "-o", "out", $"-p:ActorClusterVersion={Build.Version}");
        return Path.Combine(folder, "out", Path.GetFileName(folder) + ".dll");
    }

    /// <summary>Packs this build, or with PACKAGES_FROM_GIT=1 a fresh clone of the last commit, as a user without a feed would.</summary>
    async Task<string> PackAsync()
    {
        if (Environment.GetEnvironmentVariable("PACKAGES_FROM_GIT") != "1")
            return await Command.RunAsync(Build.RepositoryRoot, "dotnet", "pack", "-c", Build.Configuration, "--no-build", "-o", Feed);
        await Command.RunAsync(_root, "git", "clone", "--quiet", new Uri(Build.RepositoryRoot).AbsoluteUri, "clone");
        return await Command.RunAsync(Folder("clone"), "dotnet", "pack", "-c", "Release", "-o", Feed);
    }

    string AddressAt(int node) => string.Create(CultureInfo.InvariantCulture, $"127.0.0.1:{_port + node}");

    static string AddressOf(JsonElement node) => node.GetProperty("address").GetString()!;

    static int ProcessOf(JsonElement node) => node.GetProperty("process").GetInt32();

    static bool IsAlive(int process) => Array.Exists(Process.GetProcesses(), running => running.Id == process);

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
