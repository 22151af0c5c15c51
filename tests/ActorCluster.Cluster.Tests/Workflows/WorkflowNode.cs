using ActorCluster.Client;
using ActorCluster.Grains;
using ActorCluster.Protocol.Access;
using ActorCluster.Testing.Http;
using ActorCluster.Workflows;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace ActorCluster.Cluster.Tests.Workflows;

/// <summary>One node with a workflow, a small partition, and a token for each role.</summary>
sealed class WorkflowNode : IAsyncDisposable
{
    public const int PartitionBytes = 400_000;

    readonly string _secret = Path.GetTempFileName();
    readonly string[] _addresses = Ports.TakeAddresses(2);
    readonly HttpClient _http = new() { Timeout = WaitTimeout };
    readonly Dictionary<AccessRole, string> _tokens = [];
    IHost _host = null!;

    /// <summary>Gets the node's own caller, which does not retry a call that is rejected as <c>Overloaded</c>.</summary>
    public IGrainCaller Grains => _host.Services.GetRequiredService<IGrainCaller>();

    public static async Task<WorkflowNode> StartAsync(Action<GrainKinds>? kinds = null, params Func<Workflow>[] workflows)
    {
        var node = new WorkflowNode();
        await node.JoinAsync(kinds, workflows);
        return node;
    }

    public async Task<ActorClusterClient> ConnectAsync(AccessRole role) =>
        await ActorClusterClient.ConnectAsync([_addresses[0]], new() { RequestTimeout = WaitTimeout, Token = _tokens[role] });

    public Task<(int Status, string Body)> CallAsync(AccessRole role, string line, string? body = null, params string[] headers) =>
        _http.CallAsync(line, body, [$"Authorization: Bearer {_tokens[role]}", .. headers]);

    public async ValueTask DisposeAsync()
    {
        _http.Dispose();
        await _host.StopAsync();
        _host.Dispose();
        File.Delete(_secret);
    }

    async Task JoinAsync(Action<GrainKinds>? addKinds, Func<Workflow>[] workflows)
    {
        await File.WriteAllTextAsync(_secret, TestSecret.Text);
        var builder = new HostApplicationBuilder(new HostApplicationBuilderSettings { DisableDefaults = true });
        builder.Services.AddActorCluster(
            node =>
            {
                (node.Name, node.Listen, node.Http, node.Seeds) = ("n1", _addresses[0], _addresses[1], [_addresses[0]]);
                (node.Expect, node.Partitions, node.RequestTimeout) = (1, 1, WaitTimeout);
                (node.DataDirectory, node.Tokens, node.ClusterSecret) = (ActorClusterOptions.InMemory, true, _secret);
                node.Keyspace = node.Keyspace with { MaxPartitionBytes = PartitionBytes };
            },
            kinds =>
            {
                kinds.AddWorkflows([() => new Nesting(), .. workflows]);
                addKinds?.Invoke(kinds);
            });
        _host = builder.Build();
        await _host.StartAsync();
        await _host.Services.GetRequiredService<ClusterNode>().Joined.WaitAsync(WaitTimeout);
        _http.BaseAddress = new Uri($"http://{_addresses[1]}");

        await using var first = await ActorClusterClient.ConnectAsync(
            [_addresses[0]], new() { RequestTimeout = WaitTimeout, Token = TestSecret.Text });
        _tokens[AccessRole.Operator] = await first.Access.CreateAsync("operator", AccessRole.Operator);
        await using var client = await ConnectAsync(AccessRole.Operator);
        _tokens[AccessRole.Writer] = await client.Access.CreateAsync("writer", AccessRole.Writer);
        _tokens[AccessRole.Reader] = await client.Access.CreateAsync("reader", AccessRole.Reader);
    }
}

/// <summary>Starts a chain of as many children as its input says. The last one waits for a day.</summary>
[Workflow("nesting")]
public sealed class Nesting : Workflow<int, int>
{
    public override async Task<int> RunAsync(WorkflowContext flow, int input)
    {
        if (input > 0) return await flow.Child<Nesting>().RunAsync(input - 1);
        await flow.Delay(TimeSpan.FromDays(1));
        return 0;
    }
}
