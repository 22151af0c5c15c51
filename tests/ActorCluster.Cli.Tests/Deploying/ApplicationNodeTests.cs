using System.Text.Json;
using ActorCluster.Cli.Tests.Deploying.Version2;
using ActorCluster.Cli.Tests.Inputs;
using ActorCluster.Protocol;

namespace ActorCluster.Cli.Tests.Deploying;

/// <summary>What operators see of an application node, on a storage node that requires tokens.</summary>
public sealed class ApplicationNodeTests : IAsyncLifetime
{
    /// <summary>The metrics of all nodes in this process are added up, so each test has its own application.</summary>
    readonly string _name = $"shop-{Guid.NewGuid():N}";

    InProcessCluster _cluster = null!;
    ClusterNode _application = null!;

    CommandLine Ctl => new(_cluster.Address) { Variables = { ["ACTORCLUSTER_TOKEN"] = TestSecret.Text } };

    public async Task InitializeAsync()
    {
        _cluster = await new ClusterBuilder().InMemory().Partitions(1).DefaultTimeouts().Http().Secret().Connected()
            .Options(node => node.Tokens = true).StartAsync();

        var token = (await Ctl.RunAsync("token", "create", "shop", "--role", "application", "--kind", "trolley")).Succeeded();
        _application = await _cluster.AddApplicationNodeAsync(node => node.DefaultTimeouts().Kinds(kinds => kinds.Add<TrolleyGrain>("trolley"))
            .Options(o => (o.Application, o.ApplicationVersion, o.ApplicationToken) = (_name, "[red]1.0", token)));
        Assert.Equal(2, await _cluster.Client.Trolley("alice").Add(2));
        await UntilAsync(() => _cluster.Client.Admin.DeploymentAsync(), report => report.Nodes.Any(node => node is { Name: "app1", Guests: 1 }));
    }

    public async Task DisposeAsync() => await _cluster.DisposeAsync();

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

        var node = JsonElement.Parse(await GetAsync("/health/live", TestSecret.Text)).GetProperty("applicationNodes").GetProperty("busiest")[0];
        Assert.Equal(("app1", "[red]1.0"), (node.GetProperty("name").GetString(), node.GetProperty("version").GetString()));
        Assert.DoesNotContain("applicationNodes", await GetAsync("/health/live", token: null), StringComparison.Ordinal);

        var metrics = await GetAsync("/metrics", TestSecret.Text);
        foreach (var (metric, value) in new[] { ("nodes", 1), ("activations", 1), ("waiting", 0) })
            Assert.Contains($"actorcluster_applications_{metric}{{application=\"{_name}\"}} {value}\n", metrics, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_application_without_nodes_shows_its_waiting_grains_until_it_is_removed()
    {
        (await Ctl.RunAsync("applications", "remove", _name)).FailedWith(ActorCtl.Failed, _name);
        await _application.StopAsync();
        var call = _cluster.Client.Trolley("alice").Add(1);

        var waiting = $"{_name}: [red]1.0 on 0 nodes; 1 grain waiting";
        var status = await UntilAsync(() => Ctl.RunAsync("status"), result => result.Output.Contains(waiting, StringComparison.Ordinal));
        Assert.Contains($"actorctl applications remove {_name}", status.Output, StringComparison.Ordinal);
        var metric = $"actorcluster_applications_waiting{{application=\"{_name}\"}} 1\n";
        Assert.Contains(metric, await GetAsync("/metrics", TestSecret.Text), StringComparison.Ordinal);

        Assert.Contains("was removed", (await Ctl.RunAsync("applications", "remove", _name)).Succeeded(), StringComparison.Ordinal);
        await Assert.ThrowsAnyAsync<RequestFailedException>(() => call);
        await UntilAsync(() => Ctl.RunAsync("status"), result => !result.Output.Contains(_name, StringComparison.Ordinal));
        (await Ctl.RunAsync("applications", "remove", _name)).FailedWith(ActorCtl.Failed, "NotFound");
    }

    Task<string> GetAsync(string path, string? token) => _cluster.Http(token: token).GetStringAsync(path);
}
