using System.IO.Compression;
using System.Net.Http.Json;
using System.Text.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

[Collection(InstallationCollection.Name)]
public class InstalledPackagesTests(Installation installed)
{
    [Theory]
    [InlineData("ICart.cs", "interface ICart")]
    [InlineData("CartGrain.cs", "class CartGrain")]
    public void The_tutorial_shows_the_files_that_the_template_creates(string file, string text) =>
        Assert.Equal(ManualPage.Start.Snippet("csharp", text), File.ReadAllText(Path.Combine(installed.Folder("Shop"), file)));

    [Fact]
    public void The_first_program_builds_to_at_most_15_MB_besides_RocksDB_and_without_the_AWS_SDK()
    {
        var files = installed.ShopFiles;
        Assert.Contains(files, file => file.Name == "ActorCluster.Server.dll");
        Assert.All(files, file => Assert.DoesNotMatch("(?i)AWSSDK|DynamoDb", file.Name));
        string[] ofRocksDb = ["rocksdb", "ZstdSharp"];
        var others = files.Where(file => !ofRocksDb.Any(name => file.Name.Contains(name, StringComparison.OrdinalIgnoreCase)));
        Assert.InRange(others.Sum(file => file.Length), 1, 15_000_000);
    }

    [Fact]
    public async Task A_project_for_an_older_framework_fails_with_the_supported_framework()
    {
        var folder = installed.Folder("Older");
        await File.WriteAllTextAsync(Path.Combine(folder, "Older.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup><TargetFramework>net8.0</TargetFramework></PropertyGroup>
              <ItemGroup>
                <PackageReference Include="ActorCluster.Abstractions;ActorCluster.Client;ActorCluster.Server" Version="{Build.Version}" />
              </ItemGroup>
            </Project>
            """);

        // The reference assemblies of .NET 8 would have to be downloaded.
        var (_, output) = await installed.Sdk.TryAsync(folder, "restore", "-p:DisableImplicitFrameworkReferences=true");

        Assert.All(["Abstractions", "Client", "Server"], name => Assert.Matches($@"error NU1202.*ActorCluster\.{name}.*net10\.0", output));
    }

    [Theory]
    [InlineData("PublishTrimmed")]
    [InlineData("PublishAot")]
    public async Task A_trimmed_application_fails_to_build_with_the_cause(string property)
    {
        var (_, output) = await installed.Sdk.TryAsync(installed.Folder("Shop"), "build", "--no-restore", $"-p:{property}=true");
        Assert.Matches($"error ACTOR060.*{property}", output);
    }

    [Fact]
    public async Task Publishing_without_precompiled_code_is_reported()
    {
        var output = await installed.Sdk.RunAsync(
            installed.Folder("Shop"), "publish", "-c", "Debug", "--no-restore", "-p:PublishReadyToRun=", "-o", installed.Folder("portable"));
        Assert.Matches("warning ACTOR068.*PublishReadyToRun", output);
    }

    [Fact]
    public void The_first_program_gets_the_runtime_settings_of_a_node() =>
        Assert.Equal((null, 0), Installation.RuntimeSettingsOf(installed.Folder("Shop/out") + "/Shop.dll"));

    [Fact]
    public async Task A_setting_that_needs_a_missing_package_is_rejected_with_the_package_name()
    {
        var (code, output) = await StartFirstProgramAsync(
            "memory:", "--ActorCluster:DynamoDb=127.0.0.1:0", "--ActorCluster:KeysOn=disk", "--ActorCluster:BackupTo=s3://backups/shop");

        Assert.Equal(2, code);
        Assert.Matches(@"ActorCluster:BackupTo.*package ActorCluster\.S3", output);
        Assert.Matches(@"ActorCluster:DynamoDb.*package ActorCluster\.DynamoDb", output);
        Assert.Matches(@"ActorCluster:KeysOn.*package ActorCluster\.RocksDb", output);
    }

    [Fact]
    public async Task A_snapshot_that_needs_a_missing_package_is_rejected_with_the_package_name()
    {
        var data = installed.Folder("on-disk");
        var release = Path.Combine(Build.RepositoryRoot, "tests", "ActorCluster.Compatibility.Tests", "Upgrades", "Data", "0.2.0.zip");
        await ZipFile.ExtractToDirectoryAsync(release, data);

        var (code, output) = await StartFirstProgramAsync(Path.Combine(data, "one", "n1"));

        Assert.Equal(2, code);
        Assert.Contains("package ActorCluster.RocksDb", output, StringComparison.Ordinal);
        Assert.NotEmpty(Directory.GetFiles(data, "*.sst", SearchOption.AllDirectories));
    }

    [Fact]
    public async Task The_first_program_runs_without_settings_in_development()
    {
        var folder = installed.Folder("Shop");
        using var shop = Command.Start(folder, "dotnet", "out/Shop.dll", "--environment=Development", "--urls=http://127.0.0.1:0");

        var dashboard = (await shop.LineAsync("is ready. Dashboard: ")).Split("Dashboard: ")[1];
        using var http = new HttpClient { BaseAddress = new Uri(dashboard) };
        using var added = await http.PostAsJsonAsync("/v1/grains/cart/alice/Add", new { sku = "book", count = 2 });
        Assert.Equal("2", await added.Content.ReadAsStringAsync());
        Assert.True(Directory.Exists(Path.Combine(folder, ".actorcluster", "Shop")));
    }

    [Theory]
    [InlineData("Information")]
    [InlineData("None")]
    public async Task The_first_program_prints_one_message_without_settings_in_production(string logLevel)
    {
        var (code, output) = await Command.TryAsync(
            installed.Folder("Shop"), "dotnet", "out/Shop.dll", "--environment=Production", $"--Logging:LogLevel:Default={logLevel}");

        Assert.Equal(2, code);
        Assert.Equal(1, output.AsSpan().Count("ActorCluster:Listen is missing"));
        Assert.Contains("DOTNET_ENVIRONMENT=Development", output, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"Exception|(?m)^\s+at ", output);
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

    /// <summary>Starts the page's application as a one-node cluster without the package for RocksDB, and waits for it to exit.</summary>
    Task<(int Code, string Output)> StartFirstProgramAsync(string data, params string[] settings)
    {
        var address = Ports.TakeAddress();
        return Command.TryAsync(
            installed.Folder("Shop"),
            "dotnet",
            [
                installed.CopyShopWithout("ActorCluster.RocksDb"), "--ActorCluster:GrainsOn=memory",
                "--ActorCluster:Name=n1", $"--ActorCluster:Listen={address}", $"--ActorCluster:Seeds={address}",
                "--ActorCluster:Expect=1", $"--ActorCluster:DataDirectory={data}", "--urls=http://127.0.0.1:0", .. settings,
            ]);
    }
}
