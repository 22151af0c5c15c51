using System.Text.Json;
using ActorCluster.Cli.Tests.Deploying.Version2;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>What operators see of an application node, on a storage node that requires tokens.</summary>
public sealed class ApplicationNodeTests : IAsyncLifetime
{
    readonly string _secretFile = Path.GetTempFileName();
    readonly string _secret = Guid.NewGuid().ToString("N");
    readonly string _address = Ports.TakeAddress();
    readonly string _http = Ports.TakeAddress();

    /// <summary>The metrics of all nodes in this process are added up, so each test has its own application.</summary>
    readonly string _name = $"shop-{Guid.NewGuid():N}";

    IHost _storage = null!;
    ClusterNode _application = null!;
    ActorClusterClient _client = null!;

    CommandLine Ctl => new(_address) { Variables = { ["ACTORCLUSTER_TOKEN"] = _secret } };

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_secretFile, _secret);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(node =>
        {
            (node.Name, node.Listen, node.Http, node.DataDirectory) = ("n1", _address, _http, ActorClusterOptions.InMemory);
            (node.Seeds, node.Expect, node.Partitions, node.Tokens, node.ClusterSecret) = ([_address], 1, 1, true, _secretFile);
        });
        await (_storage = builder.Build()).StartAsync();
        await _storage.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);

        var token = (await Ctl.RunAsync("token", "create", "shop", "--role", "application", "--kind", "trolley")).Succeeded();
        var options = new ActorClusterOptions
        {
            Storage = false,
            Name = "app1",
            Seeds = [_address],
            Application = _name,
            ApplicationVersion = "[red]1.0",
            ApplicationToken = token,
        };
        _application = new ClusterNode(options, new ClusterNodeSetup { Kinds = new GrainKinds().Add<TrolleyGrain>("trolley") });
        await _application.StartAsync();
        await _application.Joined.WaitAsync(WaitTimeout);
        _client = await ActorClusterClient.ConnectAsync([_address], new() { RequestTimeout = WaitTimeout, Token = _secret });
        Assert.Equal(2, await _client.Trolley("alice").Add(2));
        await UntilAsync(() => _client.Admin.DeploymentAsync(), report => report.Nodes.Any(node => node is { Name: "app1", Guests: 1 }));
    }

    public async Task DisposeAsync()
    {
        await _client.DisposeAsync();
        await _application.DisposeAsync();
        await _storage.StopAsync();
        _storage.Dispose();
        File.Delete(_secretFile);
    }

    [Fact]
    public async Task Status_health_and_metrics_show_the_node()
    {
        var status = (await Ctl.RunAsync("status")).Output;
        Assert.Matches($@"app1\W+Up\W+{_name}\W+red\]1\.0\W+1\W+\d+ %\W+\d+ %", status);
        Assert.Contains($"{_name}: [red]1.0 on 1 node; 1 activation on 1 application node, 0 grains waiting", status, StringComparison.Ordinal);
        var json = JsonElement.Parse((await Ctl.RunAsync("status", "--json")).Output);
        var application = Assert.Single(json.GetProperty("applications").EnumerateArray());
        Assert.Equal(1, application.GetProperty("nodes")[0].GetProperty("activations").GetInt32());
        Assert.Matches(@"shop\W+Application\W+.*trolley", (await Ctl.RunAsync("token", "list")).Succeeded());

        var node = JsonElement.Parse(await GetAsync("/health/live", _secret)).GetProperty("applicationNodes").GetProperty("busiest")[0];
        Assert.Equal(("app1", "[red]1.0"), (node.GetProperty("name").GetString(), node.GetProperty("version").GetString()));
        Assert.DoesNotContain("applicationNodes", await GetAsync("/health/live", token: null), StringComparison.Ordinal);

        var metrics = await GetAsync("/metrics", _secret);
        foreach (var (metric, value) in new[] { ("nodes", 1), ("activations", 1), ("waiting", 0) })
            Assert.Contains($"actorcluster_applications_{metric}{{application=\"{_name}\"}} {value}\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_application_without_nodes_shows_its_waiting_grains_until_it_is_removed()
    {
        (await Ctl.RunAsync("applications", "remove", _name)).FailedWith(ActorCtl.Failed, _name);
        await _application.StopAsync();
        var call = _client.Trolley("alice").Add(1);

        var waiting = $"{_name}: [red]1.0 on 0 nodes; 1 grain waiting";
        var status = await UntilAsync(() => Ctl.RunAsync("status"), result => result.Output.Contains(waiting, StringComparison.Ordinal));
        Assert.Contains($"actorctl applications remove {_name}", status.Output, StringComparison.Ordinal);
        var metric = $"actorcluster_applications_waiting{{application=\"{_name}\"}} 1\n";
        Assert.Contains(metric, await GetAsync("/metrics", _secret), StringComparison.Ordinal);

        Assert.Contains("was removed", (await Ctl.RunAsync("applications", "remove", _name)).Succeeded(), StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => call);
        await UntilAsync(() => Ctl.RunAsync("status"), result => !result.Output.Contains(_name, StringComparison.Ordinal));
        (await Ctl.RunAsync("applications", "remove", _name)).FailedWith(ActorCtl.Failed, "NotFound");
    }

    async Task<string> GetAsync(string path, string? token)
    {
        using var http = new HttpClient();
        if (token is not null) http.DefaultRequestHeaders.Authorization = new("Bearer", token);
        return await http.GetStringAsync($"http://{_http}{path}");
    }
}
