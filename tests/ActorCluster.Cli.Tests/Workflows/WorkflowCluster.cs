using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cli.Tests.Workflows;

/// <summary>Two nodes that require tokens. The tests connect to the one that has no workflows.</summary>
public class WorkflowCluster : IAsyncLifetime
{
    readonly string _secret = Path.GetTempFileName();
    readonly string[] _addresses = Ports.TakeAddresses(2);
    readonly string[] _http = Ports.TakeAddresses(2);
    IHost[] _hosts = [];

    public string Address => _addresses[0];

    public HttpClient Http { get; } = new() { Timeout = WaitTimeout };

    public Dictionary<string, string> Tokens { get; } = new(StringComparer.Ordinal);

    public ActorClusterClient Client { get; private set; } = null!;

    protected virtual string[] Names => ["label", "shipment"];

    public async Task InitializeAsync()
    {
        await File.WriteAllTextAsync(_secret, TestSecret.Text);
        _hosts = await Task.WhenAll(StartAsync(0, null), StartAsync(1, AddWorkflows));
        await using var first = await ActorClusterClient.ConnectAsync([Address], new() { RequestTimeout = WaitTimeout, Token = TestSecret.Text });
        var token = await first.Access.CreateAsync("operator", AccessRole.Operator);
        Client = await ActorClusterClient.ConnectAsync([Address], new() { RequestTimeout = WaitTimeout, Token = token });
        Tokens["reader"] = await Client.Access.CreateAsync("reader", AccessRole.Reader);
        Tokens["writer"] = await Client.Access.CreateAsync("writer", AccessRole.Writer);
        Tokens["labels"] = await Client.Access.CreateAsync("labels", AccessRole.Writer, new AccessLimits { Kinds = { "workflow-label" } });
        Http.BaseAddress = new Uri($"http://{_http[0]}");
        foreach (var kind in Names.Select(name => $"workflow-{name}"))
        {
            await UntilAsync(() => Client.Admin.DeploymentAsync(Address), report => report.Kinds.Any(k => k.Kind == kind && k.Nodes.Count > 0));
            await UntilAsync(
                () => Client.ListGrains(kind).GetIndexesAsync(), all => all.Count > 0 && all.All(index => index.ReadyPartitions == index.Partitions));
        }
    }

    public async Task DisposeAsync()
    {
        Http.Dispose();
        await Client.DisposeAsync();
        await Task.WhenAll(_hosts.Select(host => host.StopAsync()));
        foreach (var host in _hosts) host.Dispose();
        File.Delete(_secret);
    }

    public Task UntilStatusAsync(string id, WorkflowStatus status) => UntilStatusAsync("shipment", id, status);

    public Task UntilStatusAsync(string name, string id, WorkflowStatus status) =>
        UntilAsync(() => Client.Workflow(name, id).GetInfoAsync(), info => info.Status == status);

    protected virtual void AddWorkflows(GrainKinds kinds) => ShipmentWorkflow.AddTo(kinds);

    async Task<IHost> StartAsync(int index, Action<GrainKinds>? kinds)
    {
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Application, node.Name, node.RequestTimeout) = ($"app{index}", $"n{index}", TimeSpan.FromMinutes(1));
                (node.Listen, node.Http, node.Seeds, node.Expect, node.Partitions) = (_addresses[index], _http[index], _addresses, 2, 2);
                (node.DataDirectory, node.Tokens, node.ClusterSecret) = (ActorClusterOptions.InMemory, true, _secret);
            },
            kinds);
        var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);
        return host;
    }
}
