using System.Net.Http.Json;
using ActorCluster.Testing.Commands;

namespace ActorCluster.Hosting.Tests;

/// <summary>Freezes a whole process, as a debugger does at a breakpoint, for longer than a handler's timeouts.</summary>
public sealed class FrozenProcessTests : IDisposable
{
    const int TimeoutSeconds = 4;

    readonly DirectoryInfo _project = Directory.CreateTempSubdirectory("actorcluster-frozen-");
    readonly HttpClient _http = new() { BaseAddress = new Uri($"http://{Ports.TakeAddress()}") };
    Command? _app;

    public void Dispose()
    {
        _app?.Dispose();
        _http.Dispose();
        _project.Delete(recursive: true);
    }

    [Fact]
    public async Task On_a_development_node_each_handler_runs_once_and_its_caller_gets_the_reply()
    {
        await StartAsync("--environment=Development");
        Task<HttpResponseMessage>[] calls =
        [
            PostAsync("/tallies/activate-endpoint"),
            PostAsync("/cluster/v1/grains/tally/add-api/Add"),
            PostAsync("/tallies/add-endpoint"),
        ];
        await PostAsync("/messages/add-message");

        await FreezeAsync(handlers: 4);
        await _http.GetStringAsync("/tallies/other");
        await _http.DeleteAsync("/breakpoints");

        foreach (var response in await Task.WhenAll(calls)) Assert.Equal("1", await response.Content.ReadAsStringAsync());
        await UntilAsync(async () => await _http.GetStringAsync("/tallies/add-message") == "1");
        Assert.Equal(["activate-endpoint", "add-api", "add-endpoint", "add-message"], (await HitsAsync()).Order(StringComparer.Ordinal));
    }

    [Fact]
    public async Task On_a_production_node_the_call_times_out()
    {
        var address = Ports.TakeAddress();
        await StartAsync(
            "--environment=Production", "--ActorCluster:Name=n1", $"--ActorCluster:Listen={address}", $"--ActorCluster:Seeds={address}",
            "--ActorCluster:Expect=1", "--ActorCluster:DataDirectory=data");
        var call = PostAsync("/cluster/v1/grains/tally/add-api/Add");

        await FreezeAsync(handlers: 1);
        await _http.GetStringAsync("/tallies/other");
        await _http.DeleteAsync("/breakpoints");

        Assert.Contains("deadline", await (await call).Content.ReadAsStringAsync(), StringComparison.OrdinalIgnoreCase);
    }

    async Task StartAsync(params string[] settings)
    {
        var program = Path.Combine(AppContext.BaseDirectory, "TallyApp.dll");
        var contentRoot = $"--contentRoot={_project.CreateSubdirectory("content").FullName}";
        var timeout = $"--ActorCluster:RequestTimeout={TimeoutSeconds}s";
        _app = Command.Start(_project.FullName, "dotnet", [program, $"--urls={_http.BaseAddress}", contentRoot, timeout, .. settings]);
        await _app.LineAsync("Application started");

        // The first call of each sort may exceed the short timeout, because its code is compiled then.
        foreach (var path in new[] { "/tallies/other", "/cluster/v1/grains/tally/other/Add", "/messages/other" })
            await UntilAsync(async () => (await PostAsync(path)).IsSuccessStatusCode, () => _app.Output);
    }

    /// <summary>Waits until a number of handlers are at their breakpoints, and freezes the process there.</summary>
    async Task FreezeAsync(int handlers)
    {
        await UntilAsync(HitsAsync, hits => hits.Length >= handlers);
        await _app!.SignalAsync("STOP");
        await Task.Delay(TimeSpan.FromSeconds(TimeoutSeconds + 2));
        await _app.SignalAsync("CONT");
    }

    async Task<string[]> HitsAsync() => (await _http.GetFromJsonAsync<string[]>("/breakpoints"))!;

    Task<HttpResponseMessage> PostAsync(string path) => _http.PostAsJsonAsync(path, new { });
}
