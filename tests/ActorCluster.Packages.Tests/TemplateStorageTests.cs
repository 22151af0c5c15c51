using ActorCluster.Testing.Commands;

namespace ActorCluster.Packages.Tests;

/// <summary>Runs the template's application on one data directory, with and without RocksDB's native library.</summary>
[Collection(InstallationCollection.Name)]
public sealed class TemplateStorageTests(Installation installed)
{
    /// <summary>The carts exceed the 1 MiB up to which a replica stays in memory.</summary>
    const int Carts = 300;

    static readonly string Sku = new('x', 7_000);

    readonly string _data = installed.Folder("template-data");
    readonly string _listen = Ports.TakeAddress();
    readonly Uri _web = new($"http://{Ports.TakeAddress()}");

    [Fact]
    public async Task It_starts_without_the_library_moves_its_grains_to_disk_with_it_and_then_needs_it()
    {
        var withoutLibrary = installed.CopyShopWithout("librocksdb");
        using var http = new HttpClient { BaseAddress = _web };
        using (var app = await StartAsync(withoutLibrary, http))
        {
            Assert.Matches(@"in memory.*rejects writes at \d+ MiB", await app.LineAsync("native library"));
            await AddAsync(http, "first");
            await UntilAsync(() => HealthAsync(http), health => health == "Degraded");
        }

        using (await StartAsync("out/Shop.dll", http))
        {
            for (var cart = 0; cart < Carts; cart++) await AddAsync(http, $"cart-{cart}");
            await UntilAsync(() => Directory.GetFiles(Path.Combine(_data, "snapshots"), "*.snapshot").Any(HasRowFiles));
            Assert.Contains(Sku, await http.GetStringAsync("/carts/first"), StringComparison.Ordinal);
        }

        var (code, output) = await Command.TryAsync(installed.Folder("Shop"), "dotnet", ArgumentsOf(withoutLibrary));
        Assert.Equal(2, code);
        Assert.Contains("native library", output, StringComparison.Ordinal);

        using (await StartAsync("out/Shop.dll", http))
            Assert.Contains(Sku, await http.GetStringAsync("/carts/cart-0"), StringComparison.Ordinal);
    }

    static bool HasRowFiles(string snapshot) => Directory.Exists($"{snapshot}.files");

    static async Task AddAsync(HttpClient http, string cart)
    {
        using var added = await http.PostAsync($"/carts/{cart}/{Sku}?count=1", content: null);
        added.EnsureSuccessStatusCode();
    }

    static async Task<string> HealthAsync(HttpClient http)
    {
        using var response = await http.GetAsync("/health/ready");
        return await response.Content.ReadAsStringAsync();
    }

    /// <summary>Waits as a load balancer does. A restarted node is Up before it has applied its log, which delays an earlier call.</summary>
    async Task<Command> StartAsync(string assembly, HttpClient http)
    {
        var app = Command.Start(installed.Folder("Shop"), "dotnet", ArgumentsOf(assembly));
        await app.LineAsync("Now listening on");
        await UntilAsync(() => HealthAsync(http), health => health is "Healthy" or "Degraded");
        return app;
    }

    string[] ArgumentsOf(string assembly) =>
    [
        assembly, $"--urls={_web}", "--ActorCluster:Name=n1", $"--ActorCluster:Listen={_listen}", $"--ActorCluster:Seeds={_listen}",
        "--ActorCluster:Expect=1", $"--ActorCluster:DataDirectory={_data}", "--ActorCluster:Partitions=1", "--ActorCluster:SnapshotEntries=50",
    ];
}
